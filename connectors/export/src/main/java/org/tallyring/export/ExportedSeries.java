package org.tallyring.export;

import java.util.ArrayList;
import java.util.List;

/** Tracks the export of the non-empty final windows of one metric and level. */
public final class ExportedSeries {

  private final List<MissingWindow> missing = new ArrayList<>();
  private MetricWindow first;
  private MetricWindow last;
  private long windows;
  private long written;
  private long keys;

  /**
   * A window whose current revision the target lacks.
   *
   * @param revision the revision when the window was probed; it may have risen since
   */
  record MissingWindow(MetricWindow window, long revision) {}

  ExportedSeries(MetricWindow latestFinal) {
    this.first = latestFinal;
    this.last = latestFinal;
  }

  /** The first non-empty window, or the initial latest final one if there is no earlier one. */
  public MetricWindow first() {
    return first;
  }

  /** The latest final window. */
  public MetricWindow last() {
    return last;
  }

  /** The number of non-empty windows. */
  public long windows() {
    return windows;
  }

  /** The number of new or corrected windows that were written. */
  public long written() {
    return written;
  }

  /** The total number of rows written. */
  public long keys() {
    return keys;
  }

  /** The windows still to write. */
  List<MissingWindow> missing() {
    return missing;
  }

  /** Whether a window, empty or not, has this metric and level and is not after {@link #last}. */
  boolean has(MetricWindow window) {
    return window.equals(last.at(window.startMillis()))
        && window.startMillis() <= last.startMillis();
  }

  void extendTo(MetricWindow latestFinal) {
    last = latestFinal;
  }

  void countNonEmpty(MetricWindow window) {
    windows++;
    if (window.startMillis() < first.startMillis()) {
      first = window;
    }
  }

  void countWritten(long rows) {
    written++;
    keys += rows;
  }
}
