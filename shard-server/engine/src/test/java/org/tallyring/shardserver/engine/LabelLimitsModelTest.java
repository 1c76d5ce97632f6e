package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.Rows.Row;
import org.tallyring.shardserver.engine.Scans.Breakdown;
import org.tallyring.shardserver.engine.layer.LabelOverflow;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.testkit.Seed;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Compares the results of a label with too many values with a list of increments, in storage
 * formats 10 and 11 and across the switch.
 */
final class LabelLimitsModelTest {

  private static final long DAY = 86_400_000;
  private static final long NOON = Batches.NOON;
  private static final int STEPS = 30;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);

  /** An increment, and which of its labels the range has to keep. */
  private record Sale(
      long time,
      String seller,
      String category,
      long delta,
      boolean hasSeller,
      boolean hasCategory) {}

  private final FlushingEngine owner = new FlushingEngine(Seed.get());
  private final JournalEntry defined;
  private final List<Sale> sales = new ArrayList<>();

  /** The position of each seller among those that were ever kept, from 1. */
  private final Map<String, Integer> positions = new HashMap<>();

  private final Map<Long, Set<String>> sellersByDay = new HashMap<>();
  private int format = 10;

  LabelLimitsModelTest() {
    MetricDefinition.Builder metric =
        MetricDefinition.newBuilder().setName("sales").addLabels("seller").addLabels("category");
    defined = Rows.defined(NamespaceDefinition.newBuilder().setRevision(1).addMetrics(metric));
    owner.apply(defined);
  }

  private Row sell(long time, String seller, String category, long delta) {
    Set<String> ofDay = sellersByDay.computeIfAbsent(time, day -> new HashSet<>());
    int position = positions.getOrDefault(seller, positions.size() + 1);
    boolean exempt = format >= 11 && position < 10_000;
    if (!exempt && ofDay.size() < 999) {
      ofDay.add(seller);
    }
    boolean kept = exempt || ofDay.contains(seller);
    // The unknown value takes a position too.
    if (kept || format >= 11) {
      positions.putIfAbsent(kept ? seller : "unknown", positions.size() + 1);
    }
    sales.add(new Sale(time, seller, category, delta, kept, kept || format >= 11));
    return new Row("sales", "lamp", time, delta, Map.of("seller", seller, "category", category), 0);
  }

  private void apply(List<Row> rows) {
    owner.apply(Rows.entry(NOON + DAY, rows).toBuilder().setStorageFormat(format).build());
  }

  private void sellOnceEach(long time, int sellers) {
    apply(IntStream.range(0, sellers).mapToObj(i -> sell(time, "s" + i, "c", 1)).toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, STEPS})
  void resultsAreCompleteOrSayThatTheyAreNot(int switchStep) {
    Random random = new Random(Seed.get());
    for (int step = 0; step < STEPS; step++) {
      format = step < switchStep ? 10 : 11;
      apply(
          IntStream.range(0, 800)
              .mapToObj(row ->
                  sell(
                      NOON + DAY * random.nextInt(2),
                      "s" + random.nextInt(30_000),
                      "c" + random.nextInt(3),
                      1 + random.nextInt(5)))
              .toList());
      owner.step();
    }
    owner.flush();
    owner.engine = RangeEngine.restore(FlushingEngine.RANGE, owner.engine.snapshots().write(4096));

    assertThat(sales).anyMatch(sale -> !sale.hasSeller);
    for (long time : List.of(NOON, NOON + DAY)) {
      check(day(time), sales.stream().filter(sale -> sale.time == time).toList(), random);
    }
    check(ALL, sales, random);
  }

  private void check(Interval time, List<Sale> within, Random random) {
    assertThat(breakdown(time, "category", Map.of()))
        .isEqualTo(
            new Breakdown(
                within.stream()
                    .filter(Sale::hasCategory)
                    .collect(Collectors.toMap(Sale::category, Sale::delta, Long::sum)),
                sum(within, sale -> !sale.hasCategory)));
    assertThat(breakdown(time, "seller", Map.of("category", "c0")))
        .isEqualTo(
            new Breakdown(
                within.stream()
                    .filter(sale -> sale.hasSeller && sale.category.equals("c0"))
                    .collect(Collectors.toMap(Sale::seller, Sale::delta, Long::sum)),
                sum(
                    within,
                    sale -> !sale.hasCategory || (!sale.hasSeller && sale.category.equals("c0")))));
    assertThat(total(time, "category", "c0").getLacksMatches())
        .isEqualTo(within.stream().anyMatch(sale -> !sale.hasCategory));
    for (int i = 0; i < 15; i++) {
      String seller = within.get(random.nextInt(within.size())).seller;
      ScanResponse found = total(time, "seller", seller);
      assertThat(found.getTotal().getCount())
          .isEqualTo(
              sum(
                  within,
                  sale ->
                      sale.seller.equals(seller) && (sale.hasSeller || !found.getLacksMatches())));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 11})
  void aValueThatWasAlwaysKeptHasAResult(int format) {
    this.format = format;
    sellOnceEach(NOON, 12_000);
    apply(List.of(sell(NOON, "berlin", "c", 5_000), sell(NOON + DAY, "berlin", "c", 1)));

    assertThat(total(ALL, "seller", "s7").getLacksMatches()).isFalse();
    assertThat(total(ALL, "seller", "berlin").getLacksMatches()).isTrue();
    assertThat(total(day(NOON + DAY), "seller", "berlin").getLacksMatches()).isFalse();
    assertThat(owner.engine.lastLabelOverflow())
        .isEqualTo(new LabelOverflow(Rows.NAMESPACE, "sales", "seller", NOON + DAY));
  }

  @Test
  void aValueThatIsKeptOnlySinceTheFormatSwitchHasNoResult() {
    sellOnceEach(NOON, 1_100);
    format = 11;
    sellOnceEach(NOON, 1_100);

    assertThat(total(ALL, "seller", "s7").getLacksMatches()).isFalse();
    assertThat(total(ALL, "seller", "s1050").getLacksMatches()).isTrue();
  }

  @Test
  void unknownValuesThatCancelAreStillMissing() {
    format = 11;
    sellOnceEach(NOON, 10_998);
    apply(
        List.of(
            sell(NOON, "berlin", "c", 50),
            new Row("sales", "desk", NOON, -50, Map.of("seller", "paris", "category", "c"), 0)));

    for (int flushes = 0; flushes < 2; flushes++) {
      assertThat(total(ALL, "seller", "berlin").getLacksMatches()).isTrue();
      assertThat(total(ALL, "seller", "s7").getUnknownBound()).isEqualTo(50);
      owner.flush();
    }
  }

  @Test
  void aMergedRangeExemptsNoValueThatASourceStoredAsUnknown() {
    format = 11;
    FlushingEngine other = new FlushingEngine(1);
    other.apply(defined);
    Row desk = new Row("sales", "desk", NOON, 3, Map.of("seller", "berlin", "category", "c"), 0);
    other.apply(Rows.entry(NOON, List.of(desk)).toBuilder().setStorageFormat(format).build());
    sellOnceEach(NOON, 11_000);
    apply(List.of(sell(NOON, "berlin", "c", 5_000)));

    List<SnapshotPiece> pieces = new ArrayList<>();
    NamespaceSplit split =
        new NamespaceSplit(Rows.NAMESPACE, new RangeTable(1), (range, piece) -> pieces.add(piece));
    for (FlushingEngine source : List.of(other, owner)) {
      split.begin(source == other ? 0 : 1, 2);
      Objects.requireNonNull(source.engine.snapshots().captureNamespace(Rows.UID, 1 << 20))
          .write(split::add);
    }
    owner.engine = new RangeEngine(FlushingEngine.RANGE);
    for (int i = 0; i < pieces.size(); i++) {
      JournalEntry restored = HistoryTest.restored(defined, i + 1, pieces.get(i));
      owner.engine.apply(restored.toBuilder().setStorageFormat(format).build());
    }
    owner.engine.apply(defined);

    assertThat(total(ALL, "seller", "berlin").getLacksMatches()).isTrue();
    owner.engine = RangeEngine.restore(FlushingEngine.RANGE, owner.engine.snapshots().write(4096));
    assertThat(total(ALL, "seller", "berlin").getLacksMatches()).isTrue();
    assertThat(total(ALL, "category", "c").getLacksMatches()).isFalse();
  }

  private static Interval day(long time) {
    return Interval.window(WindowLevel.DAY, WindowLevel.DAY.start(time));
  }

  private static long sum(List<Sale> sales, Predicate<Sale> filter) {
    return sales.stream().filter(filter).mapToLong(Sale::delta).sum();
  }

  private Breakdown breakdown(Interval time, String by, Map<String, String> labels) {
    return Scans.of(owner.engine).breakdown(Rows.UID, "sales", time, by, labels, new byte[0]);
  }

  private ScanResponse total(Interval time, String label, String value) {
    return Scans.of(owner.engine)
        .freeze(Rows.UID, time, Scans.plan("sales", time, Map.of(label, value)))
        .run(RowSelection.getDefaultInstance(), key -> true);
  }
}
