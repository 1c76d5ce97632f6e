package org.tallyring.shardserver.engine.event;

import com.google.common.collect.Range;
import java.util.List;
import org.tallyring.proto.internal.v1.Uptime;
import org.tallyring.topology.window.Interval;

/**
 * The times in which increments may have been lost.
 *
 * @param uptimes those of the cluster, between which it was down
 * @param outages further times, which include their margins
 */
public record Downtime(List<Uptime> uptimes, List<Range<Long>> outages) {

  /** The time that it takes to notice an outage, and for clients to return after one. */
  public static final long MARGIN_MILLIS = 10_000;

  /** A window with a larger share of downtime cannot show that a count is low. */
  private static final double MAX_SHARE = 0.1;

  /** An outage may have hit a peak of this many times the window's mean rate. */
  private static final double PEAK = 3;

  public boolean spoils(Interval window) {
    return share(window.startMillis(), window.endMillis()) > MAX_SHARE;
  }

  /** What a count might have been without the downtime; infinite if that spoils its window. */
  public double atMost(Interval window, long count) {
    return spoils(window)
        ? Double.POSITIVE_INFINITY
        : count / (1 - PEAK * share(window.startMillis(), window.endMillis()));
  }

  public double share(long startMillis, long endMillis) {
    double millis = 0;
    for (int i = 1; i < uptimes.size(); i++) {
      long from = Math.max(startMillis, uptimes.get(i - 1).getEndMillis() - MARGIN_MILLIS);
      long to = Math.min(endMillis, uptimes.get(i).getStartMillis() + MARGIN_MILLIS);
      millis += (double) Math.max(0, to - from);
    }
    for (Range<Long> outage : outages) {
      long from = Math.max(startMillis, outage.lowerEndpoint());
      millis += (double) Math.max(0, Math.min(endMillis, outage.upperEndpoint()) - from);
    }
    return millis / (endMillis - startMillis);
  }
}
