package org.tallyring.client.recording;

import java.time.Duration;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.Backoff;
import org.tallyring.client.loop.EventLoop;

/** Schedules the retries of a lane, with backoff. Confined to the loop. */
final class RetryTimer {

  private static final Duration FIRST_DELAY = Duration.ofMillis(20);
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  /**
   * Caps the backoff at this multiple of the shard's retry delay. The topology update that ends a
   * wait arrives just before the range accepts batches, so a long backoff would often overshoot.
   */
  private static final int MAX_RETRY_DELAY_FACTOR = 4;

  private final EventLoop loop;
  private final Backoff backoff;

  /** Numbers the waits, so that a stale timer is ignored. */
  private int waits;

  private boolean stuck;
  private long stuckSince;

  RetryTimer(EventLoop loop, RandomGenerator random) {
    this.loop = loop;
    backoff = new Backoff(FIRST_DELAY, MAX_DELAY, random);
  }

  /**
   * Schedules a retry, which replaces any earlier one.
   *
   * @param requested the shard's retry delay, which the backoff may lengthen; null for none
   */
  void schedule(@Nullable Duration requested, Runnable retry) {
    if (!stuck) {
      stuck = true;
      stuckSince = loop.nanoTime();
    }
    int wait = ++waits;
    loop.schedule(
        () -> {
          if (wait == waits) {
            retry.run();
          }
        },
        delay(requested));
  }

  private Duration delay(@Nullable Duration requested) {
    Duration own = backoff.next();
    if (requested == null) {
      return own;
    }
    Duration max = requested.multipliedBy(MAX_RETRY_DELAY_FACTOR);
    Duration bounded = own.compareTo(max) < 0 ? own : max;
    return bounded.compareTo(requested) > 0 ? bounded : requested;
  }

  void resetBackoff() {
    backoff.reset();
  }

  void markProgress() {
    stuck = false;
  }

  /** Whether the lane has retried for this long without progress. */
  boolean isStuckFor(Duration duration) {
    return stuck && loop.nanoTime() - stuckSince > duration.toNanos();
  }
}
