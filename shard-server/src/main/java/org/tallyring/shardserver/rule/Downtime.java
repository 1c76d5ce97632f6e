package org.tallyring.shardserver.rule;

import java.util.List;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.topology.window.Interval;

/** The times between the cluster's uptimes, in which increments may have been lost. */
record Downtime(List<Uptime> uptimes) {

  /** A window with a larger share of downtime cannot show that a count is low. */
  private static final double MAX_SHARE = 0.1;

  /** An outage may have hit a peak of this many times the window's mean rate. */
  private static final double PEAK = 3;

  boolean spoils(Interval window) {
    return share(window.startMillis(), window.endMillis()) > MAX_SHARE;
  }

  /** What a count might have been without the downtime, unless that spoils its window. */
  double atMost(Reading reading) {
    return reading.count()
        / (1 - PEAK * share(reading.window().startMillis(), reading.window().endMillis()));
  }

  double share(long startMillis, long endMillis) {
    double millis = 0;
    for (int i = 1; i < uptimes.size(); i++) {
      long from =
          Math.max(startMillis, uptimes.get(i - 1).getEndMillis() - RuleWindows.MARGIN_MILLIS);
      long to = Math.min(endMillis, uptimes.get(i).getStartMillis() + RuleWindows.MARGIN_MILLIS);
      millis += (double) Math.max(0, to - from);
    }
    return millis / (endMillis - startMillis);
  }
}
