package org.tallyring.query.plan;

import java.util.Comparator;
import java.util.List;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/**
 * The time in which a query's metrics have counts, as precisely as retained buckets show it.
 *
 * @param kept what all ranges retain
 */
public record Extent(long startMillis, long endMillis, KeptBuckets kept) {

  /** The scan that finds the extent of a query. */
  public static ScanPlan scan(QueryPlan plan) {
    boolean ofUsual = plan.request().hasTrend() || RequestChecks.hasExpected(plan.request());
    return scan(
        plan.metrics().stream()
            .limit(ofUsual ? 1 : Long.MAX_VALUE)
            .map(MetricDefinition::getName)
            .toList());
  }

  /** The scan that finds the extent of some metrics. */
  public static ScanPlan scan(List<String> metrics) {
    ScanPlan.Builder scan = ScanPlan.newBuilder().setKind(ScanPlan.Kind.KIND_EXTENT);
    scan.getPeriodBuilder().addAdded(Intervals.toProto(Interval.window(WindowLevel.ALL, 0)));
    metrics.forEach(metric -> scan.addColumnsBuilder().setMetric(metric));
    return scan.build();
  }

  /** Reads the result of that scan. Without any bucket, the extent is the current hour. */
  public static Extent of(ScanResponse response, BucketWidth width, long nowMillis) {
    return of(
        response.getExtentsList().stream()
            .map(extent -> Intervals.fromProto(extent, width.calendar()))
            .toList(),
        Intervals.fromProto(response.getRetainedList()),
        width,
        nowMillis);
  }

  /** Combines the intervals from the first to the last bucket of each level. */
  public static Extent of(
      List<Interval> levels, KeptBuckets kept, BucketWidth width, long nowMillis) {
    List<Interval> coarsestFirst =
        levels.stream().sorted(Comparator.comparing(Interval::level).reversed()).toList();
    Interval coarsest =
        coarsestFirst.isEmpty()
            ? width.window(WindowLevel.HOUR, width.start(WindowLevel.HOUR, nowMillis))
            : coarsestFirst.get(0);
    long start = coarsest.startMillis();
    long end = coarsest.endMillis();
    for (Interval finer : coarsestFirst) {
      // A finer level is right only if none of its buckets there has expired.
      start = kept.from(finer.level()) <= start ? finer.startMillis() : start;
      end =
          kept.from(finer.level()) <= width.start(coarsest.level(), end - 1)
              ? finer.endMillis()
              : end;
      coarsest = finer;
    }
    return new Extent(start, end, kept);
  }

  /** The start of the first hour with counts, which does not change when minutes expire. */
  public long firstHourMillis(BucketWidth width) {
    return width.start(WindowLevel.HOUR, startMillis);
  }
}
