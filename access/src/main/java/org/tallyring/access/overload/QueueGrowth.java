package org.tallyring.access.overload;

import java.util.Arrays;

/**
 * Tells traffic that keeps arriving from a burst, by the length of the queue at each tick. Pure,
 * and not thread-safe.
 */
final class QueueGrowth {
  /** The queue grows if it has gained this many calls, and 5%, within the window. */
  private static final int MIN_CALLS = 4;

  private static final int WINDOW_TICKS = 8;

  /** A burst counts as growth for one window, so this must be longer. */
  static final int SUSTAINED_TICKS = WINDOW_TICKS + 4;

  private final int[] lengths = new int[WINDOW_TICKS];
  private int oldest;
  private int growingTicks;

  void add(int length) {
    int earlier = lengths[oldest];
    lengths[oldest] = length;
    oldest = (oldest + 1) % WINDOW_TICKS;
    boolean growing = length - earlier >= Math.max(MIN_CALLS, earlier / 20);
    growingTicks = growing ? Math.min(SUSTAINED_TICKS, growingTicks + 1) : 0;
  }

  void restart() {
    growingTicks = 0;
  }

  boolean isSustained() {
    return growingTicks == SUSTAINED_TICKS;
  }

  /** Whether the queue was empty throughout the window. */
  boolean isEmpty() {
    return Arrays.stream(lengths).allMatch(length -> length == 0);
  }
}
