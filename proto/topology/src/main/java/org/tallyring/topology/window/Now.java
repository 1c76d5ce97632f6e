package org.tallyring.topology.window;

/**
 * The time of a query, which decides whether buckets are final.
 *
 * @param latenessMillis how long after their end buckets accept late events
 */
record Now(long millis, long latenessMillis) {

  /** Returns the state of an interval other than the open window. */
  Resolved.State stateOf(Interval interval) {
    return interval.endMillis() + latenessMillis <= millis
        ? Resolved.State.FINAL
        : Resolved.State.CHANGING;
  }
}
