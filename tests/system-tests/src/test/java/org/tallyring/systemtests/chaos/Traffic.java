package org.tallyring.systemtests.chaos;

import java.util.List;

/** An endless stream of increments for a {@link Workload}. Not thread-safe. */
public interface Traffic {

  /**
   * An increment.
   *
   * @param key an index into {@link #keys}
   * @param metric an index into {@link #metrics}
   * @param delta positive
   * @param timeMillis the event time
   */
  record Step(int key, int metric, long delta, long timeMillis) {}

  /** All keys of the stream, the most frequent first. */
  List<String> keys();

  List<String> metrics();

  Step next();
}
