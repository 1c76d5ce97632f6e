package org.tallyring.shardserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.tallyring.shardserver.engine.Batches.METRIC;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;

import com.google.protobuf.ByteString;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.BatchRejected;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Window;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.query.RangeView;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.engine.range.RangeNamespaces;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.testkit.Seed;
import org.tallyring.testkit.Tier;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Compares the bytes that a range accounts for with the heap that dropping it frees. */
@Tag(Tier.EXTENDED)
final class HeapAccountTest {

  private static final long MINUTE = 60_000;
  private static final int BATCH_ROWS = 500;

  private final Random random = new Random(Seed.get());
  private final FlushingEngine range = new FlushingEngine(Seed.get());
  private final MetricDefinition.Builder metric = MetricDefinition.newBuilder().setName(METRIC);
  private final NamespaceDefinition.Builder namespace =
      NamespaceDefinition.newBuilder().setUid(UID).setName(Batches.NAMESPACE).setRevision(1);

  @Test
  void longKeys() {
    send(20_000, (batch, i) -> batch.row(i + "x".repeat(random.nextInt(490)), 1));
    assertAccounted(StateKind.KEYS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletedKeys(boolean adjacent) {
    send(
        200_000,
        (batch, i) -> batch.row(((adjacent ? i < 20_000 : i % 10 == 0) ? "kept" : "gone") + i, 1));
    long before = bytesOf(StateKind.KEYS);
    apply(Rows.deleted(NOON, "gone", true));
    assertThat(bytesOf(StateKind.KEYS)).isLessThan(adjacent ? before / 5 : before);
    assertAccounted(StateKind.KEYS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletedKeysFreeTheirPagesOfCounts(boolean shared) {
    send(40_000, (batch, i) -> batch.row((i < 1_500 ? "kept" : "gone") + i, i + 1));
    if (shared) {
      range.flush();
    }
    long before = bytesOf(StateKind.COUNTS);
    apply(Rows.deleted(NOON, "gone", true));
    assertThat(bytesOf(StateKind.COUNTS)).isLessThan(before / 8);

    send(40_000, (batch, i) -> batch.row((i < 1_500 ? "kept" : "new") + i, 2));
    for (WindowLevel level : WindowLevel.values()) {
      Interval time = Interval.window(level, BucketWidth.MINUTE.start(level, NOON));
      for (int i = 0; i < 40_000; i++) {
        byte[] key = Batches.bytes((i < 1_500 ? "kept" : "new") + i);
        assertThat(range.engine.reads().count(UID, METRIC, time, key))
            .isEqualTo(i < 1_500 ? i + 3 : 2);
      }
    }
  }

  @Test
  void openCounts() {
    send(400_000, (batch, i) -> batch.row("m" + i / 50_000, "k" + i % 50_000, 1, NOON));
    assertAccounted(StateKind.COUNTS);
  }

  @Test
  void coldCounts() {
    // Each day has 4,000 new keys in 8 metrics.
    send(
        640_000,
        (batch, i) ->
            batch.row(
                "m" + i / 4_000 % 8,
                i / 32_000 + "-" + i % 4_000,
                1,
                NOON + (i / 32_000 - 40) * 1_440L * MINUTE));
    range.flush();
    long firstDay = NOON - 40 * 1_440L * MINUTE;
    for (long time : new long[] {firstDay, NOON}) {
      Batches again = Batches.batch();
      IntStream.range(0, 4_000).forEach(i -> again.row("m0", "0-" + i, i + 1, time));
      apply(again.entry());
    }
    for (int i = 0; i < 4_000; i += 37) {
      byte[] key = Batches.bytes("0-" + i);
      assertThat(range.engine.reads().count(UID, "m0", Interval.window(WindowLevel.ALL, 0), key))
          .isEqualTo(2L * i + 3);
      assertThat(
              range
                  .engine
                  .reads()
                  .count(UID, "m0", Interval.window(WindowLevel.DAY, firstDay - 720 * MINUTE), key))
          .isEqualTo(i + 2L);
    }
    assertAccounted(StateKind.COUNTS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void manySmallBuckets(boolean flushed) {
    send(20_000, (batch, i) -> batch.row("m" + i % 20, "k", 1, NOON + (i / 20 - 1_000) * MINUTE));
    if (flushed) {
      range.flush();
    }
    assertAccounted(StateKind.COUNTS);
  }

  @Test
  void values() {
    metric.getMaxBuilder();
    send(50_000, (batch, i) -> batch.row("k" + i, i + 1).asValue());
    assertAccounted(StateKind.COUNTS);
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 2_000, 20_000})
  void distinctUsers(int keys) {
    metric.getDistinctBuilder();
    send(80_000, (batch, i) -> batch.row(METRIC, "k" + i % keys, "u" + random.nextLong(), 1, NOON));
    assertAccounted(StateKind.SKETCHES);
  }

  @Test
  void morrisCounters() {
    metric.getMorrisBuilder();
    send(
        300_000,
        (batch, i) ->
            batch.row(METRIC, "k" + random.nextInt(10_000), 1, NOON + (i / 1_000 - 300) * MINUTE));
    assertAccounted(StateKind.SKETCHES);
  }

  @Test
  void heavyHitters() {
    metric.getHeavyHittersBuilder();
    send(
        60_000,
        (batch, i) ->
            batch.row(
                METRIC, "page-" + random.nextInt(10_000), 1, NOON + (i / 600 - 100) * MINUTE));
    assertAccounted(StateKind.SKETCHES);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 100_000})
  void hits(int keys) {
    metric.getSlidingWindowBuilder().setHorizonMillis(60 * MINUTE);
    send(200_000, (batch, i) -> batch.row(METRIC, "k" + i % keys, 1, NOON + i));
    assertAccounted(StateKind.HITS);
  }

  @Test
  void labelCombinations() {
    metric.addLabels("a").addLabels("b");
    send(
        60_000,
        (batch, i) ->
            batch
                .row("k" + i % 100, 1)
                .labels("a", "a" + random.nextInt(900), "b", "b" + random.nextInt(900)));
    assertAccounted(StateKind.LABELS);
  }

  @Test
  void eventIds() {
    send(150_000, (batch, i) -> batch.row("k", 1).eventId("id" + i));
    assertAccounted(StateKind.EVENT_IDS);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 77})
  void sessionsAndRequestIds(long fingerprint) {
    for (int i = 0; i < 80_000; i++) {
      AcceptedBatch batch =
          Batches.batch().session(Batches.session(i), 1).row("k", 1).returningCounts().accepted();
      apply(Batches.entry(Batches.changed(batch, each -> Batches.ofRequest(each, fingerprint))));
    }
    assertAccounted(StateKind.REQUESTS);
  }

  @Test
  void finalRejections() {
    send(1, (batch, i) -> batch.row("k", 1));
    for (int i = 0; i < 10_000; i++) {
      apply(
          JournalEntry.newBuilder()
              .setBatchRejected(
                  BatchRejected.newBuilder()
                      .setNamespaceUid(UID)
                      .setSessionId(Batches.session(i))
                      .setSequence(1)
                      .setResponse(ByteString.copyFrom(new byte[300])))
              .build());
    }
    assertAccounted(StateKind.REQUESTS);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 200})
  void sourcePositions(int nameLength) {
    send(10_000, (batch, i) -> batch.row("k", 1).readFrom("files", i + "x".repeat(nameLength), 1));
    assertAccounted(StateKind.SOURCE_POSITIONS);
  }

  @Test
  void firedRules() {
    for (int i = 0; i < 4; i++) {
      namespace
          .addRulesBuilder()
          .setName("span" + i)
          .setMetric(METRIC)
          .setLimit(3)
          .setSpanMillis(MINUTE);
      namespace
          .addRulesBuilder()
          .setName("hour" + i)
          .setMetric(METRIC)
          .setLimit(3)
          .setWindow(Window.WINDOW_HOUR);
    }
    namespace.getRulesBuilderList().forEach(rule -> rule.setRearmBelow(1));
    send(20_000, (batch, i) -> batch.row("k" + i / 2, i % 2 == 0 ? 3 : -1));
    assertAccounted(StateKind.RULES);
  }

  @Test
  void smallNamespaces() {
    for (int uid = 1; uid <= 1_000; uid++) {
      apply(Batches.batch().namespace(uid, "n" + uid).row("k", 1).entry());
    }
    assertAccounted(StateKind.KEYS);
  }

  @Test
  void evictedNamespaces() {
    for (int uid = 1; uid <= 5_000; uid++) {
      apply(IdleNamespacesTest.filled(uid).entry());
    }
    range.evictIdle();
    range.evictIdle();

    assertThat(range.engine.stats().size().bytes() / 5_000).isLessThan(2_400);
    assertAccounted(StateKind.KEYS);
  }

  /** The ways to read a namespace. Each returns what a shard retains afterwards. */
  enum Use {
    COUNT,
    SCAN,
    PUBLISHED_RANKING,
    VIEW,
    REFRESHED_VIEW,
    VIEW_OF_TWO_METRICS,
    VIEW_OF_HEAVY_HITTERS,
    CHECKPOINT,
    NAMED_SNAPSHOT
  }

  /** The ways in which keys leave a range's heap. */
  enum Removal {
    EVICTION,
    NAMESPACE_DELETION,
    KEY_DELETION
  }

  static Stream<Arguments> usesAndRemovals() {
    return Stream.of(Use.values())
        .flatMap(use -> Stream.of(Removal.values()).map(removal -> Arguments.of(use, removal)));
  }

  @ParameterizedTest
  @MethodSource("usesAndRemovals")
  void noUseRetainsKeysThatAreNotAccounted(Use use, Removal removal) {
    int keys = 4_000;
    int keyLength = 800;
    namespace.addMetricsBuilder().setName("top").getHeavyHittersBuilder();
    namespace.addMetricsBuilder().setName("other");
    send(keys, (batch, i) -> batch.row("gone" + i + "x".repeat(keyLength), 1));
    // The deletion of keys leaves the top of the ranking as it is.
    Batches leaders = Batches.batch();
    IntStream.range(0, 10).forEach(i -> leaders.row("kept" + i, 9).row("top", "page" + i, 9, NOON));
    apply(leaders.entry());
    List<Object> retained = new ArrayList<>(List.of(use(use)));

    switch (removal) {
      case EVICTION -> {
        for (int i = 1; i <= RangeNamespaces.FEW; i++) {
          apply(Batches.batch().namespace(UID + i, "n" + i).row("k", 1).entry());
        }
        range.engine.evictAll();
      }
      case NAMESPACE_DELETION -> apply(Batches.deletion(UID));
      case KEY_DELETION -> apply(Rows.deleted(NOON, "gone", true));
    }
    range.flush();

    long accounted = range.engine.stats().size().bytes() + viewBytes(retained.get(0));
    long with = liveHeap();
    retained.clear();
    range.engine = new RangeEngine(0);
    assertThat(with - liveHeap()).isCloseTo(accounted, within((long) keys * keyLength / 8));
  }

  private Object use(Use use) {
    EngineReads reads = range.engine.reads();
    Interval all = Interval.window(WindowLevel.ALL, 0);
    ScanPlan.Builder plan = Scans.plan(METRIC, all, Map.of()).setRankKeys(true);
    return switch (use) {
      case COUNT -> reads.count(UID, METRIC, all, Batches.bytes("kept0"));
      case SCAN -> Scans.of(range.engine).best(UID, METRIC, all, 10);
      case PUBLISHED_RANKING -> reads.publish(NOON, 10, RankingFloors.NO_FLOORS, 1 << 20);
      case VIEW -> refresh(plan, null);
      case REFRESHED_VIEW -> {
        RangeView first = refresh(plan, null);
        apply(Batches.batch().row("new", 1).entry());
        yield refresh(plan, first);
      }
      case VIEW_OF_TWO_METRICS -> {
        plan.setOutputs(2).addColumnsBuilder().setMetric("other");
        yield refresh(plan, null);
      }
      case VIEW_OF_HEAVY_HITTERS ->
          refresh(Scans.plan("top", all, Map.of()).setRankKeys(true), null);
      case CHECKPOINT -> {
        RangeCheckpoint checkpoint =
            range.engine.history().checkpoint(1 << 20, () -> range.files.create(1_000));
        checkpoint.cut().write(chunk -> {});
        yield checkpoint;
      }
      case NAMED_SNAPSHOT -> {
        CapturedSnapshot captured =
            Objects.requireNonNull(range.engine.snapshots().captureNamespace(UID, 1 << 20));
        captured.write(chunk -> {});
        yield captured;
      }
    };
  }

  private RangeView refresh(ScanPlan.Builder plan, @Nullable RangeView previous) {
    Scan scan = new Scan(plan.build(), Calendar.UTC);
    return range.engine.reads().scans().view(UID, scan, () -> {}).refresh(previous).get();
  }

  private static long viewBytes(Object retained) {
    IdentityHashMap<Object, Long> parts = new IdentityHashMap<>();
    if (retained instanceof RangeView view) {
      view.forEachPart(parts::put);
    }
    return parts.values().stream().mapToLong(Long::longValue).sum();
  }

  private void send(int rows, ObjIntConsumer<Batches> row) {
    apply(Batches.definition(namespace.addMetrics(metric)));
    for (int from = 0; from < rows; from += BATCH_ROWS) {
      Batches batch = Batches.batch();
      IntStream.range(from, Math.min(rows, from + BATCH_ROWS)).forEach(i -> row.accept(batch, i));
      apply(batch.entry());
    }
  }

  private void apply(JournalEntry entry) {
    range.engine.apply(FlushingEngine.withHistory(entry));
  }

  private long bytesOf(StateKind kind) {
    return range.engine.stats().usage().stream()
        .filter(each -> each.kind() == kind)
        .mapToLong(StateUsage::heapBytes)
        .sum();
  }

  private void assertAccounted(StateKind kind) {
    long accounted = range.engine.stats().size().bytes();
    long ofKind = bytesOf(kind);
    long with = liveHeap();
    range.engine = new RangeEngine(0);
    long measured = with - liveHeap();
    assertThat(accounted).isCloseTo(measured, withinPercentage(25));
    assertThat(ofKind).as("the part of %s", kind).isGreaterThan(accounted / 3);
  }

  /** The serial collector leaves some garbage in place, except in every n-th full collection. */
  private static long liveHeap() {
    var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    int n = Integer.parseInt(jvm.getVMOption("MarkSweepAlwaysCompactCount").getValue());
    long least = Long.MAX_VALUE;
    for (int i = 0; i < n; i++) {
      System.gc();
      least = Math.min(least, usedAfterCollection());
    }
    return least;
  }

  /** The current usage would include each allocation buffer that a thread has taken since. */
  private static long usedAfterCollection() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }
}
