package org.tallyring.export;

import java.util.Set;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.WindowLevel;

/** Finds non-empty windows in bulk, for a scan of one metric and level that moves back in time. */
final class CountedWindows {

  private static final int WINDOWS_PER_QUERY = 500;

  private final ExportedRankings rankings;
  private final BucketWidth boundaries;
  private final long firstStart;
  private long loadedFrom = Long.MAX_VALUE;
  private Set<Long> starts = Set.of();

  CountedWindows(ExportedRankings rankings, BucketWidth boundaries, long firstStart) {
    this.rankings = rankings;
    this.boundaries = boundaries;
    this.firstStart = firstStart;
  }

  /** Whether a window certainly has rows. Another may have some too, which add up to 0. */
  boolean contains(MetricWindow window) {
    if (window.startMillis() < loadedFrom) {
      long wanted =
          window.startMillis() - WINDOWS_PER_QUERY * (window.endMillis() - window.startMillis());
      loadedFrom =
          Math.max(
              WindowLevel.MIN_TIME_MILLIS,
              boundaries.start(window.level(), Math.max(firstStart, wanted)));
      starts = rankings.withCounts(rankings.firstRetainedStart(window.at(loadedFrom)), window);
    }
    // The scan continues with the window before, which must exist.
    return window.startMillis() > WindowLevel.MIN_TIME_MILLIS
        && starts.contains(window.startMillis());
  }
}
