package org.tallyring.export;

import java.util.List;
import org.tallyring.connection.ConnectorException;

/** Receives the progress of an export. */
public interface ExportListener {

  /** Reports that {@code done} of {@code total} windows are processed. */
  void progress(long done, long total);

  /** Reports that one more window has been checked for changes, before any is written. */
  void probed();

  void written(MetricWindow window, long revision, long keys);

  /**
   * Reports that requested windows have expired in the cluster.
   *
   * @param firstRetained the first window that is still retained
   * @param missed whether the target lacks some of them: those after its last window, or those of
   *     an explicit period
   */
  void retired(MetricWindow firstRetained, boolean missed);

  /** Reports a window that is written with fewer counts than it had, or may be. */
  void incomplete(MetricWindow window, String reason);

  /** Reports the latest window of a series that a key TTL excludes from further exports. */
  void frozen(MetricWindow last);

  /** Reports a sliding-window metric, which has no windows to export. */
  void skippedSlidingMetric(String metric);

  /** Reports that the server is unavailable and the request is being retried. */
  void waiting(ConnectorException cause);

  /** Reports that all windows that were final at the start are written. */
  void caughtUp(List<ExportedSeries> all);
}
