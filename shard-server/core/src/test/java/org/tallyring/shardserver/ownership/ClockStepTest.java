package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.clock.RangeTime;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Tests counting when a shard's clock steps, or the next owner's clock is skewed. */
final class ClockStepTest {

  private static final long HOUR = 3_600_000;
  private static final long YEAR = 8_760 * HOUR;
  private static final int SESSION = 1;

  private final RangeHarness harness = new RangeHarness();
  private final RangeHandle range = harness.open();

  private static RecordBatch withEventId(long sequence, String key, String id) {
    ByteString bytes = ByteString.copyFromUtf8(id);
    return RangeHarness.batch(sequence, key).toBuilder()
        .setEventIds(bytes)
        .addEventIdLengths(bytes.size())
        .build();
  }

  private void record(RangeHandle owner, RecordBatch batch) {
    harness.submit(owner, SESSION, batch);
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly(batch.getSequence() + ":APPLIED");
  }

  private @Nullable Long inHour(RangeHandle owner, long hour) {
    return harness.ask(
        owner,
        engine ->
            engine
                .reads()
                .count(
                    RangeHarness.UID,
                    "clicks",
                    Interval.window(WindowLevel.HOUR, RangeHarness.NOON + hour * HOUR),
                    "x".getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void incrementsStayInTheCurrentHourAfterTheClockStepsBack() {
    record(range, RangeHarness.batch(1, "x"));
    harness.now += HOUR;
    record(range, RangeHarness.batch(2, "x"));
    harness.now -= 5 * HOUR;
    record(range, RangeHarness.batch(3, "x"));

    assertThat(inHour(range, 0)).isEqualTo(1);
    assertThat(inHour(range, 1)).isEqualTo(2);
    assertThat(inHour(range, -4)).isZero();
  }

  @Test
  void anEventIdIsKnownAfterTheClockWasSetBack() {
    record(range, withEventId(1, "x", "order-1"));
    harness.now -= 5 * HOUR;
    record(range, withEventId(2, "x", "order-1"));
    harness.now += 5 * HOUR;
    record(range, withEventId(3, "x", "order-1"));

    assertThat(harness.count(range, "x")).isEqualTo(1);
  }

  @Test
  void anOwnerWithASlowClockContinuesFromJournalTime() {
    harness.now += HOUR;
    record(range, withEventId(1, "x", "order-1"));
    harness.now -= 3 * HOUR;
    RangeHandle next = harness.open();
    record(next, withEventId(2, "x", "order-1"));
    record(next, RangeHarness.batch(3, "x"));

    assertThat(inHour(next, 1)).isEqualTo(2);
    assertThat(inHour(next, -2)).isZero();
  }

  private RangeHandle startProcess() {
    harness.journals.allowFormat(StorageFormat.LATEST);
    harness.clock = new ShardClock(() -> Instant.ofEpochMilli(harness.now), () -> harness.nanos);
    return harness.open();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnconfirmedJumpExpiresNothingAndTimeReturns(boolean restarts) {
    RangeHandle owner = startProcess();
    record(owner, withEventId(1, "x", "order-1"));
    harness.now += YEAR;
    for (int sequence = 2; sequence <= 3; sequence++) {
      owner = restarts ? startProcess() : owner;
      record(owner, RangeHarness.batch(sequence, "x"));
    }
    harness.now -= YEAR;
    owner = restarts ? startProcess() : owner;
    record(owner, RangeHarness.batch(4, "x"));
    record(owner, withEventId(5, "x", "order-1"));

    assertThat(inHour(owner, 0)).isEqualTo(2);
    assertThat(harness.count(owner, "x")).isEqualTo(4);
    assertThat(owner.time()).isEqualTo(new RangeTime(harness.now, harness.now, 2));
  }

  @Test
  void aRepairLetsLaterHoursAndIdsCountAgain() {
    harness.now += YEAR;
    record(range, withEventId(1, "x", "order-1"));
    harness.now -= YEAR;
    RangeHandle owner = startProcess();
    CompletableFuture<Void> repaired = owner.repairTime();
    // The repair is still in flight.
    record(owner, withEventId(2, "x", "order-2"));
    harness.now += HOUR;
    record(owner, withEventId(3, "x", "order-3"));
    owner = startProcess();
    for (int order = 1; order <= 3; order++) {
      record(owner, withEventId(3 + order, "x", "order-" + order));
    }

    assertThat(repaired).isCompleted();
    assertThat(inHour(owner, 1)).isEqualTo(1);
    assertThat(harness.count(owner, "x")).isEqualTo(3);
    Interval expired = Interval.window(WindowLevel.HOUR, RangeHarness.NOON);
    assertThat(
            harness.<Boolean>ask(
                owner,
                engine -> engine.reads().kept(RangeHarness.UID, "clicks", expired).keeps(expired)))
        .isFalse();
  }

  @Test
  void rankingsContinueAfterTheClockStepsBack() {
    record(range, RangeHarness.batch(1, "x"));
    long before = publishedVersion();
    harness.now -= 5 * HOUR;
    record(range, RangeHarness.batch(2, "x"));

    assertThat(publishedVersion()).isGreaterThan(before);
  }

  @Test
  void snapshotsContinueAfterTheClockStepsBack() {
    harness.settings = new RangeSettings(Long.MAX_VALUE, 1, Long.MAX_VALUE);
    RangeHandle owner = harness.open();
    record(owner, RangeHarness.batch(1, "x"));
    harness.now -= 5 * HOUR;
    record(owner, RangeHarness.large(2, 5_000));

    assertThat(harness.store.record(RangeHarness.RANGE).getSnapshot().getEntry()).isEqualTo(2);
  }

  private long publishedVersion() {
    CompletableFuture<RangeHandle.Publication> published =
        range.published(RankingFloors.NO_FLOORS, Set.of());
    harness.loop.runAll();
    return published.join().rankings().version();
  }
}
