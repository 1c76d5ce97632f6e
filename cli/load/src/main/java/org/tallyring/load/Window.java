package org.tallyring.load;

/**
 * The duration of a load and its measured period, in nanoseconds of the load's clock.
 *
 * @param startNanos the start of the warm-up
 * @param fromNanos the start of the measured period
 * @param untilNanos the end, exclusive
 */
record Window(long startNanos, long fromNanos, long untilNanos) {

  /** Whether a time is in the measured period. */
  boolean measures(long nanos) {
    return nanos - fromNanos >= 0 && nanos - untilNanos < 0;
  }

  boolean isOver(long nanos) {
    return nanos - untilNanos >= 0;
  }
}
