package org.tallyring.access.overload;

/**
 * Adapts the total weight of the calls that may run at once. Pure, and not thread-safe.
 *
 * <p>Latency alone cannot tell overload from a failover or a slow disk, where more concurrency is
 * the remedy. So the limit falls only while calls are slow and tasks also queue for the server's
 * threads. Queueing alone is harmless: it is how calls come to share messages and fsyncs.
 */
final class ConcurrencyLimit {
  static final int MIN = 16;

  /** An unused limit returns to this, because it says nothing about the next burst. */
  private static final int MAX_UNUSED = 128;

  /** Calls that run for longer, 600 ms, are slow. */
  static final int SLOW_TICKS = 24;

  /** The limit stops growing earlier, at 400 ms, because calls report their duration late. */
  private static final int FAST_TICKS = 16;

  // The factors per tick.
  private static final double DECREASE = 0.98;
  private static final double INCREASE = 1.01;
  private static final double IDLE_INCREASE = 1.1;

  /** The threads are congested if tasks have queued in any of this many ticks. */
  private static final int CONGESTION_TICKS = 4;

  /** The share of a measurement that remains after a tick. */
  private static final double DECAY = 0.75;

  private double limit = 2 * MIN;
  private int calmTicks = CONGESTION_TICKS;
  private int ticksWithoutEnd;
  private double durations;
  private double squaredDurations;

  int value() {
    return (int) limit;
  }

  /** Records how long a call has run. */
  void ended(long ticks) {
    double duration = ticks + 0.5;
    durations += duration;
    squaredDurations += duration * duration;
    ticksWithoutEnd = 0;
  }

  /**
   * Adapts the limit.
   *
   * @param tasksQueued whether a task has waited for a thread since the previous tick
   * @param yields whether the calls must make room for others, however fast they are
   * @param running the weight of the running calls
   * @param reached whether a call has had to wait since the previous tick
   */
  void tick(boolean tasksQueued, boolean yields, int running, boolean reached) {
    calmTicks = tasksQueued ? 0 : Math.min(CONGESTION_TICKS, calmTicks + 1);
    boolean congested = calmTicks < CONGESTION_TICKS;
    if (yields || (congested && takeLongerThan(SLOW_TICKS))) {
      limit = Math.min(limit, running) * DECREASE;
    } else if (reached && !congested) {
      limit *= IDLE_INCREASE;
    } else if (reached && !takeLongerThan(FAST_TICKS)) {
      limit *= INCREASE;
    }
    limit = Math.max(MIN, Math.min(limit, Math.max(MAX_UNUSED, 2.0 * running)));
    ticksWithoutEnd = Math.min(SLOW_TICKS + 1, ticksWithoutEnd + 1);
    durations *= DECAY;
    squaredDurations *= DECAY;
  }

  /** Each call counts by its duration, so that many cached results cannot hide the slow calls. */
  private boolean takeLongerThan(int ticks) {
    return ticksWithoutEnd > ticks || squaredDurations > ticks * durations;
  }
}
