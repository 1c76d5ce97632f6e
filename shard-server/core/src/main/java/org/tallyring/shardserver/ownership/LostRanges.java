package org.tallyring.shardserver.ownership;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Schedules the reopening of lost ranges, with exponential backoff until a range opens. Guarded by
 * the lock of {@link ShardRanges}.
 */
final class LostRanges {

  private static final long FIRST_DELAY_MILLIS = 100;
  private static final long MAX_DELAY_MILLIS = 5_000;

  /**
   * Time to wait for a view that names the new owner of a fenced range. If none arrives, bookie
   * recovery fenced it and it has no owner.
   */
  private static final long FENCED_DELAY_MILLIS = 1_000;

  private final ScheduledExecutorService scheduler;
  private final Runnable retry;

  /**
   * Ranges that wait for the retry. A new view must not reopen them: each attempt claims the
   * range's record, which itself triggers a view.
   */
  private final Set<Integer> backingOff = new HashSet<>();

  private boolean retryScheduled;
  private long delayMillis = FIRST_DELAY_MILLIS;

  /**
   * Creates an empty schedule.
   *
   * @param retry calls {@link #endBackoff}, then opens the assigned ranges
   */
  LostRanges(ScheduledExecutorService scheduler, Runnable retry) {
    this.scheduler = scheduler;
    this.retry = retry;
  }

  /**
   * Schedules a retry. A fenced range does not back off: it waits for the view that names its
   * owner.
   */
  void add(int rangeId, boolean fenced) {
    if (!fenced) {
      backingOff.add(rangeId);
    }
    if (retryScheduled) {
      return;
    }
    retryScheduled = true;
    long delay = delayMillis;
    if (fenced) {
      delay = Math.max(delay, FENCED_DELAY_MILLIS);
    } else {
      delayMillis = Math.min(2 * delayMillis, MAX_DELAY_MILLIS);
    }
    scheduler.schedule(retry, delay, TimeUnit.MILLISECONDS);
  }

  /** Whether a range must wait for the retry. */
  boolean isBackingOff(int rangeId) {
    return backingOff.contains(rangeId);
  }

  /** Ends the backoff when the retry runs. */
  void endBackoff() {
    retryScheduled = false;
    backingOff.clear();
  }

  /** Retries soon instead of after the pending delay, because the cause has probably ended. */
  void restartBackoff() {
    delayMillis = FIRST_DELAY_MILLIS;
    if (!backingOff.isEmpty()) {
      var _ = scheduler.schedule(retry, delayMillis, TimeUnit.MILLISECONDS);
    }
  }

  /** Resets the delay, because other ranges are likely to open too. */
  void opened() {
    delayMillis = FIRST_DELAY_MILLIS;
  }
}
