package org.tallyring.load;

/**
 * Schedules the calls of an open loop at a fixed rate, regardless of earlier calls. Latency is
 * measured from the scheduled times, which avoids coordinated omission: a stall counts against
 * every call that was due during it. Immutable.
 */
final class Schedule {

  private static final double NANOS = 1e9;

  private final double rate;
  private final long startNanos;

  /**
   * @param rate calls per second; 0 makes every call due immediately
   * @param startNanos when the first call is due
   */
  Schedule(double rate, long startNanos) {
    this.rate = rate;
    this.startNanos = startNanos;
  }

  /** One of {@code parts} equal shares of a load, offset so that their calls are evenly spaced. */
  static Schedule part(double totalRate, long startNanos, int number, int parts) {
    long shift = totalRate == 0 ? 0 : (long) (number * NANOS / totalRate);
    return new Schedule(totalRate / parts, startNanos + shift);
  }

  /** Whether the rate is limited. */
  boolean isPaced() {
    return rate > 0;
  }

  /** When a call is due; the first is number 0. */
  long dueAt(long number) {
    return isPaced() ? startNanos + (long) (number * NANOS / rate) : startNanos;
  }

  /** The number of calls that are due at or before a time. */
  long dueBy(long nanos) {
    if (!isPaced()) {
      return Long.MAX_VALUE;
    }
    long number = (long) ((nanos - startNanos) * rate / NANOS);
    // Correct for rounding errors.
    while (number > 0 && dueAt(number - 1) > nanos) {
      number--;
    }
    while (dueAt(number) <= nanos) {
      number++;
    }
    return Math.max(0, number);
  }
}
