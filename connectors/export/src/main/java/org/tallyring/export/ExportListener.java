package org.tallyring.export;

import java.util.List;
import org.tallyring.console.failure.CliException;

/** Is told how an export goes on. */
public interface ExportListener {

  /** So many windows of so many are done. */
  void progress(long done, long total);

  /** A window was written. */
  void written(MetricWindow window, long revision, long keys);

  /**
   * Windows that were asked for are not kept any more.
   *
   * @param kept the first that is kept
   * @param missed whether some were exported, and not all up to that one
   */
  void retired(MetricWindow kept, boolean missed);

  /** A metric has no windows to export, because it counts in a sliding one. */
  void withoutWindows(String metric);

  /** The server does not answer at the moment. */
  void waiting(CliException why);

  /** All that was final at the beginning is written. */
  void caughtUp(List<Series> all);
}
