package org.tallyring.load;

import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** A histogram of latencies, measured from the scheduled time of each call. Thread-safe. */
public final class Latencies {

  private static final int DIGITS = 3;
  private static final double NANOS_PER_MILLI = 1e6;

  private final Histogram histogram = new ConcurrentHistogram(DIGITS);
  private volatile @Nullable Window window;

  Latencies() {}

  /**
   * Starts recording the calls that are scheduled or completed in the measured period. Completions
   * count too, because under overload no call that is scheduled in the period completes in it.
   */
  void measure(Window measured) {
    window = measured;
  }

  /** Records a completed call. Both times are by the load's clock. */
  public void record(long dueNanos, long doneNanos) {
    Window measured = window;
    if (measured != null && (measured.measures(dueNanos) || measured.measures(doneNanos))) {
      histogram.recordValue(Math.max(0, doneNanos - dueNanos));
    }
  }

  long count() {
    return histogram.getTotalCount();
  }

  /** A percentile in milliseconds; null if nothing was recorded. */
  @Nullable Double millis(double percentile) {
    return count() == 0 ? null : histogram.getValueAtPercentile(percentile) / NANOS_PER_MILLI;
  }
}
