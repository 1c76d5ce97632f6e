package org.tallyring.load;

/** One sender's connection to the system under test. Used by one thread. */
public interface Producer {

  /**
   * Sends an increment of 1, blocking while too many are unacknowledged.
   *
   * @param metric the metric's index, from 0
   * @param rank the rank of the key
   * @param dueNanos its scheduled time
   * @param sampled whether to record its latency
   * @return false if it was not sent; the reason is reported to the {@link Outcomes}
   */
  boolean send(int metric, int rank, long dueNanos, boolean sampled);

  /**
   * The number of increments to send between two clock reads, each of which costs as much as
   * several increments. Without a rate, the last clock read is the scheduled time. A producer that
   * waits for each call must therefore return 1, or a call's latency would include the earlier
   * calls of its burst.
   */
  int burst();

  /** Called when nothing is due, to send buffered increments and process responses. */
  void idle();

  /** Blocks until every sent increment is acknowledged or has failed. */
  void finish();
}
