package org.tallyring.shardserver.ownership.meter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.ownership.term.RangeHarness.RANGE;
import static org.tallyring.shardserver.ownership.term.RangeHarness.batch;
import static org.tallyring.shardserver.ownership.term.RangeHarness.deltas;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Timer;
import io.prometheus.metrics.model.snapshots.Label;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.ownership.Scraped;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;

/** Tests that the meters match the recorded increments. */
final class ShardMetersTest {

  private static final int A = 1;
  private static final int B = 2;
  private static final String[] CLICKS = {"namespace", "shop", "metric", "clicks"};

  private final RangeHarness harness = new RangeHarness();

  private double counter(String name, String... tags) {
    return harness.registry.get(name).tags("shard", "shard-1").tags(tags).counter().count();
  }

  private double sampled(String name, String... tags) {
    List<Double> values = Scraped.values(harness.meters, name, tags);
    assertThat(values).hasSize(1);
    return values.get(0);
  }

  /** One round. */
  private void look(RangeHandle range) {
    harness.meters.metrics().follow(List.of(RangeHarness.NAMESPACE), 0, harness.quotas);
    var _ = range.account();
    harness.loop.runAll();
  }

  private long answered(String outcome) {
    return harness
        .registry
        .get("tallyring.record.duration")
        .tag("outcome", outcome)
        .timer()
        .count();
  }

  @Test
  void everyIncrementIsCountedByItsOutcome() {
    RangeHandle range = harness.open();
    harness.submit(range, A, batch(1, "x", "y", "x"));
    harness.submit(range, A, batch(1, "x", "y", "x"));
    harness.settle();
    harness.submit(range, A, batch(1, "x", "y", "x"));
    harness.submit(range, A, batch(3, "x", "y"));
    harness.submit(range, A, deltas(2, "x", 1, 0, 1, 1));
    harness.journals.failNextAppend(RANGE, false);
    harness.submit(range, A, batch(2, "x", "x", "x", "x", "x"));
    harness.submit(range, A, batch(3, "x"));
    harness.settle();

    assertThat(harness.takeAnswers())
        .containsExactly(
            "1:APPLIED",
            "1:DUPLICATE",
            "1:DUPLICATE",
            "3:SEQUENCE_GAP",
            "2:BAD_DELTA",
            "2:IN_DOUBT",
            "3:RANGE_IN_HANDOFF");
    assertThat(Stream.of("applied", "duplicate", "refused", "in_doubt").map(this::answered))
        .containsExactly(1L, 2L, 3L, 1L);
    assertThat(counter("tallyring.increments")).isEqualTo(3);
    assertThat(counter("tallyring.duplicate.increments")).isEqualTo(6);
    assertThat(counter("tallyring.in.doubt.increments")).isEqualTo(5);
    // Just after a takeover, a batch may overtake a retry.
    assertThat(refused("RANGE_MOVED")).isEqualTo(2);
    assertThat(refused("BAD_DELTA")).isEqualTo(1);
    assertThat(refused("RANGE_IN_HANDOFF")).isEqualTo(1);
    assertThat(counter("tallyring.lost.ranges")).isEqualTo(1);
  }

  @Test
  void aGapLongAfterAMoveCountsAsAProducerError() {
    RangeHandle range = harness.open();
    harness.now += Duration.ofMinutes(1).toMillis();
    harness.submit(range, A, batch(3, "x", "y"));
    harness.submit(range, B, batch(1, "x"));
    harness.submit(range, B, batch(3, "x"));

    assertThat(harness.takeAnswers()).contains("3:SESSION_EXPIRED", "3:SEQUENCE_GAP");
    assertThat(refused("SESSION_EXPIRED")).isEqualTo(2);
    assertThat(refused("SEQUENCE_GAP")).isEqualTo(1);
  }

  private double refused(String reason) {
    return counter("tallyring.refused.increments", "reason", reason);
  }

  @Test
  void perMetricMetersReflectRecordedIncrements() {
    RangeHandle range = harness.open();
    harness.submit(range, A, batch(1, "x", "y", "x"));
    harness.settle();
    look(range);

    assertThat(sampled("tallyring.metric.hits", CLICKS)).isEqualTo(3);
    assertThat(sampled("tallyring.metric.keys", CLICKS)).isEqualTo(2);
    // Minute, hour, day, month and all time of two keys.
    assertThat(sampled("tallyring.metric.entries", CLICKS)).isEqualTo(10);
    assertThat(sampled("tallyring.metric.bytes", CLICKS)).isPositive();
    assertThat(sampled("tallyring.metric.pruned.entries", CLICKS)).isZero();
    assertThat(sampled("tallyring.keys")).isEqualTo(2);
    assertThat(
            sampled(
                "tallyring.metric.strategy",
                "namespace",
                "shop",
                "metric",
                "clicks",
                "strategy",
                "fixed_window"))
        .isEqualTo(1);
  }

  @Test
  void countsARowsDeclaredIncrementsUnlessInvalid() {
    RangeHandle range = harness.open();
    harness.submit(range, A, batch(1, "x", "y").toBuilder().addRepeats(5).addRepeats(1).build());
    harness.submit(range, A, batch(2, "x", "y").toBuilder().addRepeats(-1).addRepeats(0).build());
    harness.settle();
    look(range);

    assertThat(harness.takeAnswers()).containsExactlyInAnyOrder("1:APPLIED", "2:BAD_BATCH");
    assertThat(counter("tallyring.increments")).isEqualTo(6);
    assertThat(sampled("tallyring.metric.hits", CLICKS)).isEqualTo(6);
    assertThat(refused("BAD_BATCH")).isEqualTo(2);
  }

  @Test
  void lateIncrementsAndThoseBeyondRetentionAreCounted() {
    RangeHandle range = harness.open();
    long hour = Duration.ofHours(1).toMillis();
    harness.submit(range, A, batch(1, "x"));
    harness.submit(range, A, at(2, RangeHarness.NOON - 3 * hour));
    harness.submit(range, A, at(3, RangeHarness.NOON - 48 * hour));
    harness.settle();
    look(range);

    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "2:APPLIED", "3:APPLIED");
    assertThat(sampled("tallyring.late.increments", CLICKS)).isEqualTo(2);
    assertThat(sampled("tallyring.beyond.retention.increments", CLICKS)).isEqualTo(1);
  }

  private static RecordBatch at(long sequence, long millis) {
    return batch(sequence, "x").toBuilder()
        .setBaseTimeMillis(millis)
        .addTimeOffsetsMillis(0)
        .build();
  }

  /** The counters include all increments of an earlier term, even those that it never sampled. */
  @Test
  void aReopenedRangeCountsEachIncrementOnce() {
    RangeHandle first = harness.open();
    harness.submit(first, A, batch(1, "x", "y"));
    harness.settle();
    look(first);
    harness.submit(first, A, batch(2, "x"));
    harness.settle();
    first.term().release();
    harness.settle();
    assertThat(sampled("tallyring.metric.hits", CLICKS)).isEqualTo(3);

    RangeHandle second = harness.open();
    harness.submit(second, A, batch(3, "z"));
    harness.settle();
    look(second);

    assertThat(sampled("tallyring.metric.hits", CLICKS)).isEqualTo(4);
    assertThat(sampled("tallyring.metric.keys", CLICKS)).isEqualTo(3);
  }

  @Test
  void removesTheMetersOfADeletedNamespace() {
    RangeHandle range = harness.open();
    harness.submit(range, A, batch(1, "x"));
    harness.settle();
    look(range);
    range.deleteNamespace(RangeHarness.UID, /* replaced= */ false);
    harness.settle();
    look(range);
    assertThat(sampled("tallyring.metric.hits", CLICKS)).isEqualTo(1);

    harness.meters.metrics().follow(List.of(), 0, harness.quotas);
    assertThat(
            harness.meters.metrics().collect().stream()
                .flatMap(family -> family.getDataPoints().stream())
                .map(point -> point.getLabels().get("namespace")))
        .containsOnlyNulls();
  }

  @Test
  void appendsAndSnapshotsAreTimed() {
    harness.settings = new RangeSettings(1, Long.MAX_VALUE, Long.MAX_VALUE);
    RangeHandle range = harness.open();
    harness.submit(range, A, batch(1, "x"));
    harness.meterTime.add(Duration.ofMillis(7));
    harness.settle();

    Timer appends = harness.registry.get("tallyring.journal.append.duration").timer();
    assertThat(appends.count()).isEqualTo(1);
    assertThat(appends.totalTime(TimeUnit.MILLISECONDS)).isEqualTo(7);
    assertThat(snapshots("stored")).isEqualTo(1);
    assertThat(snapshots("failed")).isZero();
  }

  private long snapshots(String outcome) {
    return harness
        .registry
        .get("tallyring.snapshot.duration")
        .tag("outcome", outcome)
        .timer()
        .count();
  }

  @Test
  void eventsThatAWatcherMissedAreCounted() {
    harness.meters.handedOver(new EventPage(List.of(), 3, 4, 10, 20, false));
    assertThat(counter("tallyring.missed.events")).isEqualTo(7);
  }

  @Test
  void namesArePrefixedAndNoKeyIsInATag() {
    RangeHandle range = harness.open();
    harness.submit(range, A, batch(1, "a-key-of-its-own"));
    harness.settle();
    look(range);

    for (var family : harness.meters.metrics().collect()) {
      assertThat(family.getMetadata().getName()).startsWith("tallyring_");
      for (var point : family.getDataPoints()) {
        assertThat(point.getLabels().stream())
            .extracting(Label::getValue)
            .contains("shard-1")
            .isSubsetOf("shard-1", "shop", "clicks", "fixed_window");
      }
    }
    for (Meter meter : harness.registry.getMeters()) {
      assertThat(meter.getId().getName()).startsWith("tallyring.");
      assertThat(meter.getId().getTags())
          .extracting(Tag::getKey)
          .contains("shard")
          .isSubsetOf(
              "shard", "namespace", "metric", "strategy", "reason", "state", "outcome", "le");
      assertThat(meter.getId().getTags())
          .extracting(Tag::getValue)
          .noneMatch(value -> value.contains("a-key-of-its-own"));
    }
  }
}
