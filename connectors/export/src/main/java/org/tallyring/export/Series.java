package org.tallyring.export;

import java.util.ArrayList;
import java.util.List;

/** The final windows of one kind of a metric in which anything was counted. */
public final class Series {

  private final List<Found> missing = new ArrayList<>();
  private MetricWindow first;
  private MetricWindow last;
  private long windows;
  private long written;
  private long keys;

  /**
   * A window that the target does not have in its present revision.
   *
   * @param window the window
   * @param revision the one that it had when it was looked at; it may have risen since
   */
  record Found(MetricWindow window, long revision) implements Comparable<Found> {

    @Override
    public int compareTo(Found other) {
      return window.compareTo(other.window);
    }
  }

  Series(MetricWindow latestFinal) {
    this.first = latestFinal;
    this.last = latestFinal;
  }

  /** The first in which anything was counted; the latest final one if there is none. */
  public MetricWindow first() {
    return first;
  }

  /** The latest final one. */
  public MetricWindow last() {
    return last;
  }

  /** In how many anything was counted. */
  public long windows() {
    return windows;
  }

  /** How many were written, because they were new or corrected. */
  public long written() {
    return written;
  }

  /** How many rows those have. */
  public long keys() {
    return keys;
  }

  /** Those to write. */
  List<Found> missing() {
    return missing;
  }

  /** Whether a window is one of these, whether anything was counted in it or not. */
  boolean has(MetricWindow window) {
    return window.equals(last.at(window.startMillis()))
        && window.startMillis() <= last.startMillis();
  }

  void extendTo(MetricWindow latestFinal) {
    last = latestFinal;
  }

  void countFound(MetricWindow window) {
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
