package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceRestored;
import org.tallyring.proto.internal.v1.RowSelection;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Morris;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.shardserver.engine.Rows.Row;
import org.tallyring.shardserver.engine.Scans.Breakdown;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.snapshot.NamespaceSplit;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.InMemoryHistory;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Results do not depend on when state was flushed or merged. jqwik reports the seeds. */
class HistoryTest {

  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long DAY = 24 * HOUR;
  private static final long NOON = 1_709_208_000_000L;
  private static final long UID = Rows.UID;
  private static final Interval ALL = Interval.window(WindowLevel.ALL, 0);
  private static final int CHUNK_BYTES = 1 << 16;

  private static NamespaceDefinition.Builder definition(long revision) {
    return NamespaceDefinition.newBuilder()
        .setRevision(revision)
        .setEventIdHorizonMillis(30 * DAY)
        .addMetrics(
            MetricDefinition.newBuilder().setName("sales").addLabels("country").addLabels("device"))
        .addMetrics(MetricDefinition.newBuilder().setName("clicks"));
  }

  private static FlushingEngine started(NamespaceDefinition.Builder definition) {
    FlushingEngine flushing = new FlushingEngine(1);
    flushing.apply(FlushingEngine.withHistory(Rows.defined(definition)));
    return flushing;
  }

  private static byte[] bytes(String key) {
    return key.getBytes(StandardCharsets.UTF_8);
  }

  @Property
  void everyResultMatchesTheModel(@ForAll long seed) {
    ModelHistory history = new ModelHistory(seed);
    NaiveEngine model = new NaiveEngine();
    FlushingEngine flushing = new FlushingEngine(seed);
    for (int i = 0; i < 60; i++) {
      JournalEntry entry = history.next();
      model.apply(entry);
      flushing.apply(i == 5 ? FlushingEngine.withHistory(entry) : entry);
      for (int batch = 0; batch < model.duplicateRows.size(); batch++) {
        assertThat(Ints.asList(flushing.engine.duplicateRows(batch)))
            .isEqualTo(model.duplicateRows.get(batch));
      }
      flushing.step();
      if (history.random.nextInt(8) == 0) {
        new ModelQueries(flushing.engine, model, history).checkRandomQueries(4);
      }
    }
    new ModelQueries(flushing.engine, model, history).checkRandomQueries(20);
  }

  @Property
  void labelsAndEventIdsEqualASumOverTheRows(@ForAll long seed) {
    Random random = new Random(seed);
    FlushingEngine flushing = new FlushingEngine(seed);
    flushing.apply(FlushingEngine.withHistory(Rows.defined(definition(1))));
    List<Row> counted = new ArrayList<>();
    long now = NOON;
    for (int i = 0; i < 80; i++) {
      now += random.nextInt(8) * HOUR / 2;
      List<Row> rows = new ArrayList<>();
      for (int row = 0; row < 40; row++) {
        if (!counted.isEmpty() && random.nextInt(4) == 0) {
          rows.add(counted.get(random.nextInt(counted.size())));
        } else {
          counted.add(row(random, "sales", now, counted.size() + 1));
          rows.add(counted.get(counted.size() - 1));
        }
      }
      flushing.apply(Rows.entry(now, rows));
      flushing.step();
      if (i % 4 == 0) {
        assertEqualSums(flushing, counted, interval(random, now), "k" + random.nextInt(30));
      }
    }
    assertThat(flushing.engine.history().files()).isNotEmpty();
  }

  private static Row row(Random random, String metric, long now, int id) {
    long age = random.nextInt(5) == 0 ? random.nextLong(3 * DAY) : random.nextLong(5 * MINUTE);
    long delta = random.nextInt(10) == 0 ? -1 - random.nextInt(3) : 1L << random.nextInt(40);
    Map<String, String> labels =
        metric.equals("sales")
            ? Map.of("country", "c" + random.nextInt(6), "device", "d" + random.nextInt(3))
            : Map.of();
    return new Row(metric, "k" + random.nextInt(30), now - age, delta, labels, id);
  }

  static Interval interval(Random random, long now) {
    long end = now / HOUR * HOUR + HOUR - random.nextInt(3) * HOUR;
    return random.nextInt(4) == 0
        ? ALL
        : new Interval(
            WindowLevel.HOUR, BucketWidth.MINUTE, end - (1 + random.nextInt(100)) * HOUR, end);
  }

  static void assertEqualSums(
      FlushingEngine flushing, List<Row> counted, Interval interval, String key) {
    List<Row> rows =
        counted.stream()
            .filter(row ->
                row.timeMillis() >= interval.startMillis()
                    && row.timeMillis() < interval.endMillis())
            .toList();
    List<Row> ofKey = rows.stream().filter(row -> row.key().equals(key)).toList();
    List<Row> ofDevice =
        rows.stream().filter(row -> "d1".equals(row.labels().get("device"))).toList();
    Map<String, String> device = Map.of("device", "d1");

    assertThat(
            flushing.<Long>deferred(
                engine -> engine.reads().count(UID, "sales", interval, bytes(key))))
        .isEqualTo(sum(ofKey));
    assertThat(Scans.of(flushing.engine).total(UID, "sales", interval)).hasValue(sum(rows));
    assertThat(Scans.of(flushing.engine).total(UID, "sales", interval, device))
        .hasValue(sum(ofDevice));
    assertThat(
            Scans.of(flushing.engine)
                .breakdown(UID, "sales", interval, "country", device, new byte[0]))
        .isEqualTo(
            new Breakdown(sums(ofDevice, row -> row.labels().getOrDefault("country", "none")), 0));
    assertThat(
            Scans.of(flushing.engine)
                .breakdown(UID, "sales", interval, "country", Map.of(), bytes(key)))
        .isEqualTo(
            new Breakdown(sums(ofKey, row -> row.labels().getOrDefault("country", "none")), 0));
    Ranking ranking = Scans.of(flushing.engine).best(UID, "sales", interval, 100);
    Map<String, Long> ranked = new HashMap<>();
    for (int i = 0; i < ranking.size(); i++) {
      ranked.put(new String(ranking.key(i), StandardCharsets.UTF_8), ranking.count(i));
    }
    assertThat(ranked).isEqualTo(sums(rows, Row::key));
  }

  private static long sum(List<Row> rows) {
    return rows.stream().mapToLong(Row::delta).sum();
  }

  private static Map<String, Long> sums(List<Row> rows, Function<Row, @Nullable String> group) {
    Map<String, Long> sums = new HashMap<>();
    rows.forEach(row -> sums.merge(group.apply(row), row.delta(), Long::sum));
    sums.values().removeIf(sum -> sum == 0);
    return sums;
  }

  /** Rules and strategy swaps read history while an entry is applied. */
  @Property
  void theStateEqualsThatOfAnEngineThatNeverFlushes(@ForAll long seed) {
    Random random = new Random(seed);
    FlushingEngine flushing = new FlushingEngine(seed);
    RangeEngine plain =
        new RangeEngine(FlushingEngine.RANGE, HistoryFiles.NONE, StorageFormat.INITIAL);
    List<Row> sent = new ArrayList<>();
    long now = NOON;
    for (int i = 0; i < 100; i++) {
      now += random.nextInt(10) == 0 ? DAY : random.nextInt(40) * MINUTE;
      JournalEntry entry;
      if (i % 12 == 0) {
        entry = Rows.defined(changed(random, i + 1));
      } else {
        List<Row> rows = new ArrayList<>();
        for (int row = 0; row < 30; row++) {
          sent.add(row(random, random.nextBoolean() ? "sales" : "clicks", now, sent.size() + 1));
          rows.add(
              sent.get(random.nextInt(4) == 0 ? random.nextInt(sent.size()) : sent.size() - 1));
        }
        entry = Rows.entry(now, rows);
      }
      entry = i == 10 ? FlushingEngine.withHistory(entry) : entry;
      plain.apply(entry);
      flushing.apply(entry);
      flushing.step();
    }

    List<byte[]> expected = plain.snapshots().write(CHUNK_BYTES);
    assertThat(flushing.engine.snapshots().write(CHUNK_BYTES)).containsExactlyElementsOf(expected);
    assertThat(flushing.engine.snapshots().differencesOf(expected, CHUNK_BYTES, 5).count())
        .isZero();
    List<byte[]> view = flushing.engine.history().view(CHUNK_BYTES).cut().write();
    assertThat(
            RangeEngine.restore(FlushingEngine.RANGE, view, flushing.files)
                .snapshots()
                .write(CHUNK_BYTES))
        .containsExactlyElementsOf(expected);
  }

  private static NamespaceDefinition.Builder changed(Random random, long revision) {
    NamespaceDefinition.Builder definition =
        definition(revision).setEventIdHorizonMillis((1 + random.nextInt(72)) * HOUR);
    definition
        .getMetricsBuilder(0)
        .setFixedWindow(
            FixedWindow.newBuilder().setBucketMillis(random.nextBoolean() ? MINUTE : 10_000));
    MetricDefinition.Builder clicks = definition.getMetricsBuilder(1);
    switch (random.nextInt(5)) {
      case 0 -> clicks.setMorris(Morris.getDefaultInstance());
      case 1 -> clicks.setHeavyHitters(HeavyHitters.newBuilder().setMaxMapSize(16));
      default -> clicks.setFixedWindow(FixedWindow.getDefaultInstance());
    }
    ThresholdRule.Builder rule =
        ThresholdRule.newBuilder().setName("r" + revision).setMetric("sales").setLimit(1L << 36);
    return definition.addRules(
        random.nextBoolean() ? rule.setWindow(Window.WINDOW_HOUR) : rule.setSpanMillis(2 * HOUR));
  }

  @Test
  void aFailedReadIsAnErrorAndNeverZeroOrANewId() {
    FlushingEngine flushing = started(definition(1));
    Row row = new Row("clicks", "lamp", NOON, 1, Map.of(), 1);
    flushing.apply(Rows.entry(NOON, List.of(row)));
    flushing.apply(
        Rows.entry(NOON + DAY, List.of(new Row("clicks", "desk", NOON + DAY, 1, Map.of(), 0))));
    flushing.flush();

    flushing.files.setUnavailable(true);

    assertThatThrownBy(() ->
            flushing
                .engine
                .reads()
                .count(UID, "clicks", Interval.window(WindowLevel.HOUR, NOON), bytes("lamp")))
        .isInstanceOf(HistoryException.class);
    assertThatThrownBy(() -> flushing.apply(Rows.entry(NOON + DAY, List.of(row))))
        .isInstanceOf(HistoryException.class);
  }

  @Test
  void expiredIdsAndBucketsReleaseTheirFiles() {
    FlushingEngine flushing = started(definition(1).setEventIdHorizonMillis(HOUR));
    flushing.apply(Rows.entry(NOON, List.of(new Row("clicks", "lamp", NOON, 1, Map.of(), 1))));
    flushing.apply(
        Rows.entry(
            NOON + 20 * MINUTE,
            List.of(new Row("clicks", "lamp", NOON + 20 * MINUTE, 1, Map.of(), 0))));
    flushing.flush();
    assertThat(flushing.engine.history().files()).as("the run, and the minute").hasSize(2);

    flushing.apply(
        Rows.entry(
            NOON + 2 * DAY, List.of(new Row("clicks", "lamp", NOON + 2 * DAY, 1, Map.of(), 0))));

    assertThat(flushing.engine.history().files()).isEmpty();
  }

  @Test
  void manyFlushesLeaveFewFilesAndLoseNoId() {
    FlushingEngine flushing = started(definition(1));
    List<Row> rows = new ArrayList<>();
    for (int i = 1; i <= 200; i++) {
      long now = NOON + 20 * MINUTE * i;
      rows.add(new Row("sales", "k" + i, now, 1, Map.of("country", "DE"), i));
      flushing.apply(Rows.entry(now, rows.subList(i - 1, i)));
      flushing.flush();
    }

    flushing.apply(Rows.entry(NOON + 3 * DAY, rows));

    assertThat(flushing.engine.duplicateRows(0)).hasSize(200);
    // At most 8 files for each of 3 bucket lifetimes, plus 4 runs: 200 flushes = 3 * 64 + 1 * 8.
    assertThat(flushing.files.files()).hasSizeLessThanOrEqualTo(3 * 8 + 4);
  }

  @Property
  void aFrozenScanDoesNotChangeWhenTheEngineContinuesAndFlushes(@ForAll long seed) {
    Random random = new Random(seed);
    InMemoryHistory files = new InMemoryHistory();
    RangeEngine engine = new RangeEngine(0, files, StorageFormat.LATEST);
    engine.apply(FlushingEngine.withHistory(Rows.defined(definition(1))));
    AtomicLong lastFile = new AtomicLong();
    List<Runnable> checks = new ArrayList<>();
    RowSelection top = RowSelection.newBuilder().setK(100).build();
    for (int i = 0; i < 20; i++) {
      long now = NOON + MINUTE * 40 * i;
      engine.apply(
          Rows.entry(now, Stream.generate(() -> row(random, "sales", now, 0)).limit(30).toList()));
      if (random.nextInt(3) == 0) {
        // No file is deleted: a shard retains the files of running scans.
        engine.history().freeze();
        RangeCheckpoint checkpoint =
            engine.history().checkpoint(4096, () -> files.create(lastFile.incrementAndGet()));
        checkpoint.cut().write();
        checkpoint.install();
      }
      Interval time = random.nextBoolean() ? ALL : new Interval(WindowLevel.HOUR, NOON, NOON + DAY);
      ScanPlan.Builder plan =
          Scans.plan("sales", time, Map.of())
              .setRankKeys(true)
              .setBy(random.nextBoolean() ? "country" : "");
      ScanResponse immediate = Scans.of(engine).freeze(UID, time, plan).run(top, key -> true);
      // The writer freezes without reading a file.
      files.setUnavailable(true);
      RangeScan frozen = Scans.of(engine).freeze(UID, time, plan);
      files.setUnavailable(false);
      assertThat(immediate.getGroupsList()).isNotEmpty();
      checks.add(() -> assertThat(frozen.run(top, key -> true)).isEqualTo(immediate));
    }

    checks.forEach(Runnable::run);
  }

  @Test
  void theLongestKeysAndLabelValuesSurviveASnapshot() {
    String key = "k".repeat(KeyRules.MAX_LENGTH);
    String value = "v".repeat(LabelRules.MAX_LENGTH);
    JournalEntry entry =
        Rows.entry(
            NOON,
            List.of(
                new Row("sales", "k".repeat(512), NOON, 1, Map.of("country", "v".repeat(128)), 1),
                new Row("sales", key, NOON, 2, Map.of("country", value, "device", value), 2),
                new Row("sales", "lamp", NOON, 4, Map.of("device", "v".repeat(129)), 3)));
    FlushingEngine flushing = started(definition(1));
    flushing.apply(entry);
    flushing.engine.history().freeze();
    RangeEngine restored =
        RangeEngine.restore(FlushingEngine.RANGE, flushing.engine.snapshots().write(CHUNK_BYTES));

    assertThat(Scans.of(restored).breakdown(UID, "sales", ALL, "device", Map.of(), bytes(key)))
        .isEqualTo(new Breakdown(Map.of(value, 2L), 0));
  }

  @Test
  void eventIdsOfHeavyHittersAllocateNoKeySlots() {
    NamespaceDefinition.Builder hitters = definition(1);
    hitters.getMetricsBuilder(1).setHeavyHitters(HeavyHitters.newBuilder().setMaxMapSize(16));
    FlushingEngine flushing = started(hitters);
    // All keys use the same id, because ids are scoped to their key.
    JournalEntry entry =
        Rows.entry(
            NOON,
            IntStream.range(0, 500)
                .mapToObj(i -> new Row("clicks", "k" + i, NOON, 1, Map.of(), 1))
                .toList());

    flushing.apply(entry);
    assertThat(flushing.engine.duplicateRows(0)).isEmpty();
    assertThat(flushing.engine.stats().keys()).isZero();

    flushing.flush();
    flushing.apply(Rows.defined(definition(2)));
    flushing.apply(entry);
    assertThat(flushing.engine.duplicateRows(0)).as("after a swap to exact counts").hasSize(500);
  }

  @Test
  void restoresANamedSnapshotWithMixedStorageFormats() {
    Random random = new Random(1);
    List<Row> counted = new ArrayList<>();
    List<SnapshotPiece> pieces = new ArrayList<>();
    NamespaceSplit split =
        new NamespaceSplit(Rows.NAMESPACE, new RangeTable(1), (range, piece) -> pieces.add(piece));
    for (int part = 0; part < 3; part++) {
      FlushingEngine source = new FlushingEngine(part);
      JournalEntry defined = Rows.defined(definition(1));
      source.apply(part == 1 ? FlushingEngine.withHistory(defined) : defined);
      List<Row> rows = new ArrayList<>();
      for (int i = 1; i <= 300; i++) {
        Row row = row(random, "sales", NOON, i);
        rows.add(
            new Row(
                "sales", row.key() + "-" + part, row.timeMillis(), row.delta(), row.labels(), i));
      }
      source.apply(Rows.entry(NOON, rows));
      source.flush();
      counted.addAll(rows);
      split.begin(part, 3);
      Objects.requireNonNull(source.engine.snapshots().captureNamespace(UID, 4096))
          .write(split::add);
    }

    FlushingEngine target = new FlushingEngine(4);
    JournalEntry defined = Rows.defined(definition(1));
    for (int i = 0; i < pieces.size(); i++) {
      target.apply(FlushingEngine.withHistory(restored(defined, i + 1, pieces.get(i))));
      if (i % 10 == 0) {
        target.step();
      }
    }
    target.apply(defined);
    target.apply(Rows.entry(NOON, counted));

    assertThat(target.engine.duplicateRows(0)).hasSize(counted.size());
    for (int part = 0; part < 3; part++) {
      assertEqualSums(target, counted, ALL, "k1-" + part);
      assertEqualSums(
          target, counted, Interval.window(WindowLevel.HOUR, NOON - HOUR), "k2-" + part);
    }
  }

  /** Earlier releases journaled the label sets of format 2 without converting them. */
  @Test
  void replaysARestoreWhosePiecesReferToLabelSets() throws IOException {
    Random random = new Random(1);
    JournalEntry defined = Rows.defined(definition(1));
    List<Row> rows =
        IntStream.rangeClosed(1, 300).mapToObj(i -> row(random, "sales", NOON, i)).toList();
    FlushingEngine source = new FlushingEngine(0);
    source.apply(defined);
    source.apply(Rows.entry(NOON, rows));
    List<SnapshotPiece> pieces = new ArrayList<>();
    for (byte[] chunk :
        Objects.requireNonNull(source.engine.snapshots().captureNamespace(UID, 4096)).write()) {
      for (ByteArrayInputStream in = new ByteArrayInputStream(chunk); in.available() > 0; ) {
        pieces.add(SnapshotPiece.parseDelimitedFrom(in));
      }
    }
    assertThat(pieces).anyMatch(SnapshotPiece::hasLabelSets);

    FlushingEngine target = new FlushingEngine(1);
    for (int i = 0; i < pieces.size(); i++) {
      target.apply(FlushingEngine.withHistory(restored(defined, i + 1, pieces.get(i))));
      target.restart();
    }
    target.apply(defined);

    assertEqualSums(target, rows, ALL, "k1");
  }

  static JournalEntry restored(JournalEntry defined, long sequence, SnapshotPiece piece) {
    ByteString.Output bytes = ByteString.newOutput();
    try {
      piece.writeDelimitedTo(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return JournalEntry.newBuilder()
        .setNamespaceRestored(
            NamespaceRestored.newBuilder()
                .setNamespaceUid(UID)
                .setDefinition(defined.getNamespaceDefined().getDefinition())
                .setSequence(sequence)
                .setPieces(bytes.toByteString()))
        .build();
  }

  @Test
  void aRestoreIntoFewerRangesListsTheOriginalSourcePositions() {
    NamespaceDefinition.Builder definition =
        NamespaceDefinition.newBuilder()
            .setRevision(1)
            .addMetrics(MetricDefinition.newBuilder().setName("sales"));
    ModelCluster cluster = new ModelCluster(2, StorageFormat.LATEST, 1);
    cluster.applyEverywhere(Rows.defined(definition), Batches.NOON);
    for (int range = 0; range < 2; range++) {
      cluster.record(
          range,
          Batches.batch()
              .row("sales", "key-" + range, 1, Batches.NOON)
              .readFrom("log", "part", 10 + range)
              .accepted());
    }

    RangeEngine restored = cluster.restored(1, definition, Batches.NOON).owner(0).engine;

    assertThat(
            restored
                .reads()
                .sourcePositions(
                    Batches.UID, GetSourcePositionsRequest.newBuilder().setSource("log").build()))
        .singleElement()
        .satisfies(position -> {
          List<Long> all = new ArrayList<>(position.getRestoredPositionsList());
          all.add(position.getPosition());
          assertThat(all).contains(10L, 11L);
        });
  }
}
