package org.tallyring.rpc.overload;

/**
 * Adapts the total weight of the calls that may run at once, so that each takes about its target
 * duration. Pure, and not thread-safe. Times are in milliseconds.
 *
 * <p>Latency alone cannot tell overload from a failover or a slow disk, where more concurrency is
 * the remedy. So the limit falls only while calls are slow and tasks also queue for the server's
 * threads. Queueing alone is harmless: it is how calls come to share messages and fsyncs.
 */
final class ConcurrencyLimit {
  static final int MIN = 16;

  /** An unused limit returns to this, because it says nothing about the next burst. */
  private static final int MAX_UNUSED = 128;

  private static final int MIN_TARGET = 35;
  private static final int MAX_TARGET = 750;

  // The factors per tick.
  private static final double YIELD = 0.98;
  private static final double IDLE_INCREASE = 1.1;

  /** The share of a measurement that remains after a tick, and the time for which it lasts. */
  private static final double DECAY = 0.75;

  private static final int MEMORY = 4 * CallQueue.TICK;

  private double limit = 2 * MIN;
  private double target = MAX_TARGET;
  private int sinceCongestion = MEMORY;
  private int sinceEnd;

  // Each call counts by its slowness, so that many cached results cannot hide the slow calls.
  private double weights;
  private double slownesses;
  private double targets;

  /** How long a call should run. The rest of its timeout covers the queue and the slowest calls. */
  static long targetOf(long timeout) {
    return Math.max(MIN_TARGET, Math.min(MAX_TARGET, timeout / 4));
  }

  int value() {
    return (int) limit;
  }

  /** Records how long a call has run. */
  void ended(long duration, long timeout) {
    long ownTarget = targetOf(timeout);
    double slowness = (duration + 0.5) / ownTarget;
    weights += slowness;
    slownesses += slowness * slowness;
    targets += slowness * ownTarget;
    target = targets / weights;
    sinceEnd = 0;
  }

  /**
   * Adapts the limit.
   *
   * @param taskDelay the longest wait of a task for a thread since the previous tick
   * @param yields whether the calls must make room for others, however fast they are
   * @param running the weight of the running calls
   * @param reached whether a call has had to wait since the previous tick
   */
  void tick(long taskDelay, boolean yields, int running, boolean reached) {
    // A call waits for a thread about ten times.
    boolean delayed = taskDelay >= Math.max(5, Math.min(CallQueue.TICK, Math.round(target / 20)));
    sinceCongestion = delayed ? 0 : Math.min(MEMORY, sinceCongestion + CallQueue.TICK);
    boolean congested = sinceCongestion < MEMORY;
    double slowness = Math.max(sinceEnd / target, weights > 0 ? slownesses / weights : 0);
    // A change shows only after a call's duration. A stronger correction would oscillate.
    double correction =
        Math.pow(Math.max(0.5, Math.min(4, slowness)), -0.8 * CallQueue.TICK / (target + MEMORY));
    if (yields || (congested && slowness > 1)) {
      limit = Math.min(limit, running) * (yields ? YIELD : correction);
    } else if (reached) {
      limit *= congested ? correction : IDLE_INCREASE;
    }
    limit = Math.max(MIN, Math.min(limit, Math.max(MAX_UNUSED, 2.0 * running)));
    sinceEnd = Math.min(4 * MAX_TARGET, sinceEnd + CallQueue.TICK);
    weights *= DECAY;
    slownesses *= DECAY;
    targets *= DECAY;
  }
}
