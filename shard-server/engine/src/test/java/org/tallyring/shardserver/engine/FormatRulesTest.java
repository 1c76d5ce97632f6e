package org.tallyring.shardserver.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.engine.Batches.NOON;
import static org.tallyring.shardserver.engine.Batches.UID;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.v1.HeavyHitters;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SlidingWindow;
import org.tallyring.proto.v1.Window;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The apply rules that storage format 4 corrects. Format 3 must keep its incorrect results, because
 * an old journal must replay as it was applied.
 */
class FormatRulesTest {

  private static final long HOUR = 3_600_000;
  private static final long DAY = 24 * HOUR;

  private final NamespaceDefinition.Builder definition =
      NamespaceDefinition.newBuilder().addMetrics(MetricDefinition.newBuilder().setName("sales"));
  private final MetricDefinition.Builder sales = definition.getMetricsBuilder(0);

  private ModelCluster started(int format) {
    ModelCluster cluster = new ModelCluster(1, format, 1);
    define(cluster, NOON);
    return cluster;
  }

  private void define(ModelCluster cluster, long nowMillis) {
    cluster.applyEverywhere(
        Rows.defined(definition.setRevision(definition.getRevision() + 1)), nowMillis);
  }

  private static AcceptedBatch sale(String key, long daysAgo, String id) {
    return Batches.batch().row("sales", key, 1, NOON - daysAgo * DAY).eventId(id).accepted();
  }

  /** The last case restores into a cluster whose clock is behind. */
  @ParameterizedTest
  @CsvSource({"3, 0, true", "4, 0, false", "4, 25, false"})
  void aNewKeyDoesNotInheritTheEventIdsOfAKeyThatExpiredAfterARestore(
      int format, int hoursBehind, boolean lost) {
    definition.setKeyTtlMillis(90 * DAY);
    ModelCluster source = started(format);
    source.record(0, sale("old", 30, "order-1"));
    source.record(0, sale("recent", 0, ""));
    ModelCluster cluster = source.restored(1, definition, NOON - hoursBehind * HOUR);

    definition.setKeyTtlMillis(7 * DAY);
    define(cluster, NOON - hoursBehind * HOUR);

    assertThat(cluster.holds("old")).isFalse();
    assertThat(cluster.record(0, sale("new", 30, "order-1"))).hasSize(lost ? 1 : 0);
  }

  @Test
  void aSnapshotWithEventIdsOfAFreedSlotRestores() {
    definition.setKeyTtlMillis(90 * DAY);
    ModelCluster source = started(3);
    source.record(0, sale("old", 30, "order-1"));
    source.record(0, sale("recent", 0, ""));
    ModelCluster cluster = source.restored(1, definition, NOON);
    definition.setKeyTtlMillis(7 * DAY);
    define(cluster, NOON);
    cluster.record(0, sale("recent", 0, ""));

    assertThat(cluster.restored(2, definition, NOON).holds("recent")).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"3, true", "4, false"})
  void deletingANamespaceErasesTheKeysInItsThresholdEvents(int format, boolean stored) {
    definition
        .addRulesBuilder()
        .setName("sold")
        .setMetric("sales")
        .setWindow(Window.WINDOW_ALL)
        .setLimit(1);
    ModelCluster cluster = started(format);
    cluster.record(0, sale("lamp", 0, ""));

    cluster.applyEverywhere(
        JournalEntry.newBuilder()
            .setNamespaceDeleted(NamespaceDeleted.newBuilder().setNamespaceUid(UID))
            .build(),
        NOON);

    assertThat(
            cluster.owner(0).engine.snapshots().write(1 << 20).stream()
                .anyMatch(chunk -> new String(chunk, ISO_8859_1).contains("lamp")))
        .isEqualTo(stored);
  }

  @ParameterizedTest
  @CsvSource({"3, 2", "4, 1"})
  void aRetryAfterASwapToHeavyHittersCountsOnce(int format, long count) {
    ModelCluster cluster = started(format);
    cluster.record(0, sale("lamp", 0, "order-1"));
    cluster.owner(0).flush();
    sales.setHeavyHitters(HeavyHitters.getDefaultInstance());
    define(cluster, NOON);

    cluster.record(0, sale("lamp", 0, "order-1"));

    assertThat(
            cluster
                .engineOf("lamp")
                .reads()
                .count(UID, "sales", Interval.window(WindowLevel.ALL, 0), Batches.bytes("lamp")))
        .isEqualTo(count);
  }

  @ParameterizedTest
  @CsvSource({"3, false", "4, true"})
  void aKeyStaysActiveAfterASwapFromHeavyHitters(int format, boolean held) {
    definition.setKeyTtlMillis(90 * DAY);
    sales.setHeavyHitters(HeavyHitters.getDefaultInstance());
    ModelCluster cluster = started(format);
    cluster.record(0, sale("lamp", 1, ""));
    sales.clearStrategy();
    define(cluster, NOON);

    cluster.record(0, sale("desk", 0, ""));

    assertThat(cluster.holds("lamp")).isEqualTo(held);
  }

  @ParameterizedTest
  @CsvSource({"3, false", "4, true"})
  void anOldIncrementDoesNotExpireAKeyThatIsActiveInHeavyHitters(int format, boolean held) {
    definition
        .setKeyTtlMillis(90 * DAY)
        .addMetricsBuilder()
        .setName("views")
        .setHeavyHitters(HeavyHitters.getDefaultInstance());
    ModelCluster cluster = started(format);
    cluster.record(0, Batches.batch().row("views", "lamp", 1, NOON - DAY).accepted());
    cluster.record(0, sale("lamp", 100, ""));

    cluster.record(0, sale("desk", 0, ""));

    assertThat(cluster.holds("lamp")).isEqualTo(held);
  }

  @ParameterizedTest
  @CsvSource({"3, false, false", "4, false, true", "3, true, false", "4, true, true"})
  void aFirstTtlStartsWhenItIsSet(int format, boolean byRestore, boolean held) {
    ModelCluster cluster = started(format);
    cluster.record(0, sale("lamp", 100, ""));
    definition.setKeyTtlMillis(90 * DAY);
    if (byRestore) {
      cluster = cluster.restored(1, definition, NOON);
    } else {
      define(cluster, NOON);
    }

    cluster.record(0, sale("desk", 0, ""));
    assertThat(cluster.holds("lamp")).isEqualTo(held);

    cluster.record(
        0,
        Batches.batch()
            .acceptedAt(NOON + 91 * DAY)
            .row("sales", "desk", 1, NOON + 91 * DAY)
            .accepted());
    assertThat(cluster.holds("lamp")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"3, 0", "4, 1"})
  void aLateHitOfASlidingWindowIsACorrection(int format, long corrections) {
    definition.setLatenessMillis(60_000);
    sales.setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(HOUR));
    ModelCluster cluster = started(format);

    cluster.record(0, Batches.batch().row("sales", "lamp", 1, NOON - 60_000).accepted());
    cluster.record(0, Batches.batch().row("sales", "lamp", 1, NOON - 60_001).accepted());

    assertThat(
            cluster.engineOf("lamp").reads().publish(NOON, 1).lateCorrections().stream()
                .mapToLong(late -> late.batches())
                .sum())
        .isEqualTo(corrections);
  }

  @ParameterizedTest
  @CsvSource({"3, 1", "4, 4"})
  void everyRestoredRangeReportsThePrunedHitsAfterASwap(int format, int reporting) {
    sales.setSlidingWindow(SlidingWindow.newBuilder().setHorizonMillis(HOUR));
    ModelCluster source = started(format);
    source.record(0, sale("lamp", 0, ""));
    source.record(0, sale("lamp", 1, ""));
    ModelCluster cluster = source.restored(4, definition, NOON);

    sales.clearStrategy();
    define(cluster, NOON);

    Interval yesterday = Interval.window(WindowLevel.HOUR, NOON - DAY);
    assertThat(
            IntStream.range(0, 4)
                .mapToObj(
                    range -> cluster.owner(range).engine.reads().quality(UID, "sales", yesterday))
                .filter(quality -> quality.sinceMillis() > NOON - DAY))
        .hasSize(reporting);
  }

  @ParameterizedTest
  @CsvSource({"3, true", "4, false"})
  void aRowAtACountedPositionAddsNoKey(int format, boolean held) {
    ModelCluster cluster = started(format);
    cluster.record(
        0, Batches.batch().row("sales", "lamp", 1, NOON).readFrom("log", "0", 0).accepted());

    cluster.record(
        0, Batches.batch().row("sales", "desk", 1, NOON).readFrom("log", "0", 0).accepted());

    assertThat(cluster.holds("desk")).isEqualTo(held);
  }
}
