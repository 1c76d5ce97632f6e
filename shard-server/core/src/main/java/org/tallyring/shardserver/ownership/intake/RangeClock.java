package org.tallyring.shardserver.ownership.intake;

import static org.tallyring.shardserver.clock.ShardClock.MIN_RETURN_MILLIS;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.TimeReturned;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.clock.ShardClock.Reading;
import org.tallyring.shardserver.engine.time.JournalTime;

/**
 * Stamps the entries of one range, and decides when its journal time returns. Confined to the
 * range's loop.
 */
final class RangeClock {

  private static final long NOT_RETURNING = Long.MAX_VALUE;

  private final ShardClock clock;
  private final JournalTime time;
  private final Function<JournalEntry, CompletableFuture<Void>> enqueue;

  /** Entries that follow a return in flight must not get the time that it ends. */
  private long returningToMillis = NOT_RETURNING;

  private int returnsInFlight;

  RangeClock(
      ShardClock clock, JournalTime time, Function<JournalEntry, CompletableFuture<Void>> enqueue) {
    this.clock = clock;
    this.time = time;
    this.enqueue = enqueue;
    if (time.confirmedMillis() > 0) {
      clock.witness(time.confirmedMillis());
    }
  }

  /** The time for an entry other than a batch. */
  Reading now() {
    return clock.read();
  }

  /** The time for a batch, which is never earlier than that of the journal. */
  Reading acceptance(Reading now) {
    long millis = Math.max(now.millis(), Math.min(time.millis(), returningToMillis));
    long confirmed =
        Math.max(
            now.millis() - now.unconfirmedMillis(),
            Math.min(time.confirmedMillis(), returningToMillis));
    return new Reading(millis, millis - confirmed);
  }

  /**
   * Queues a return if the clock has undone a jump that was never confirmed; false if none is due.
   */
  boolean returnIfDue() {
    if (returnsInFlight > 0
        || time.millis() - time.confirmedMillis() <= ShardClock.TOLERATED_MILLIS) {
      return false;
    }
    long now = clock.millis();
    // A clock that is far behind the confirmed time is no better than the one that jumped.
    if (time.millis() - now <= ShardClock.TOLERATED_MILLIS
        || now < time.confirmedMillis() - ShardClock.TOLERATED_MILLIS) {
      return false;
    }
    var _ = returnTo(TimeReturned.newBuilder().setMillis(Math.max(now, time.confirmedMillis())));
    return true;
  }

  /** Queues a return to the clock's time, even from a confirmed time. */
  CompletableFuture<Void> repair() {
    long now = clock.millis();
    // A range that is not ahead can have a namespace that is, if an earlier release has restored
    // it.
    long target = time.millis() - now < MIN_RETURN_MILLIS ? Math.max(now, time.millis()) : now;
    return returnTo(TimeReturned.newBuilder().setMillis(target).setRepair(true));
  }

  private CompletableFuture<Void> returnTo(TimeReturned.Builder entry) {
    returningToMillis = entry.getMillis();
    returnsInFlight++;
    return enqueue
        .apply(JournalEntry.newBuilder().setTimeReturned(entry).build())
        .whenComplete((applied, failure) -> {
          if (--returnsInFlight == 0) {
            returningToMillis = NOT_RETURNING;
          }
        });
  }
}
