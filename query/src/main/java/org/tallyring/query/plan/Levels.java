package org.tallyring.query.plan;

import java.util.List;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.WindowLevel;

/**
 * Binds the columns that read a level to their buckets. A level is the count of all time up to the
 * end of the query's time, or of a step.
 */
public final class Levels {

  private static final List<WindowLevel> COARSEST_FIRST =
      List.of(WindowLevel.MONTH, WindowLevel.DAY, WindowLevel.HOUR, WindowLevel.MINUTE);

  private Levels() {}

  /** Whether a shard of 0.10.0, which knows only a column's baseline, would misread a plan. */
  public static boolean needsCurrentShards(ScanPlan scan) {
    return scan.getColumnsList().stream()
        .anyMatch(column ->
            column.getSliceBaselinesCount() > 0
                || (column.getLevel() && scan.getScoring().getBaselineMillis() > 0));
  }

  static long count(ScanPlan scan) {
    return scan.getColumnsList().stream().filter(ScanColumn::getLevel).count();
  }

  /** Binds a scan and that of its compared time. */
  static TimedScan bind(TimedScan timed, QueryPlan plan, Timeline time) {
    TimedScan earlier = timed.earlier();
    // A scan that reads beyond its own period is a time in progress that a comparison has cut back.
    long currentFrom =
        timed.endMillis() > time.nowMillis()
            ? Math.min(end(timed.scan().getPeriod(), time), time.nowMillis())
            : time.nowMillis();
    return timed
        .withScan(bind(timed.scan(), plan, time, currentFrom), timed.endMillis())
        .comparedWith(
            earlier == null
                ? null
                : earlier.withScan(
                    bind(earlier.scan(), plan, time, currentFrom), earlier.endMillis()));
  }

  /**
   * Binds a scan whose time is resolved. A column that has a baseline takes the end of that.
   *
   * @throws io.grpc.StatusRuntimeException WINDOW_NOT_RETAINED or QUERY_LIMIT
   */
  public static ScanPlan bind(ScanPlan scan, QueryPlan plan, Timeline time) {
    return bind(scan, plan, time, time.nowMillis());
  }

  /** A period that ends at {@code currentFrom} or later has the all-time level. */
  private static ScanPlan bind(ScanPlan scan, QueryPlan plan, Timeline time, long currentFrom) {
    long levels = count(scan);
    if (levels == 0) {
      return scan;
    }
    // The hours of a cycle have no end, and cohorts select their keys once.
    boolean isSeries =
        scan.getKind() == ScanPlan.Kind.KIND_GROUPS
            && plan.request().getStep() != Window.WINDOW_UNSPECIFIED;
    List<Period> steps = isSeries ? scan.getSlicesList() : List.of();
    if (levels * steps.size() > SeriesPeriod.MAX_POINTS) {
      throw ScanLimits.exceeded("10,000 levels in a series");
    }
    ScanPlan.Builder bound = scan.toBuilder();
    for (ScanColumn.Builder column : bound.getColumnsBuilderList()) {
      if (column.getLevel()) {
        MetricDefinition metric =
            Namespaces.metric(plan.namespace(), column.getMetric()).orElseThrow();
        Period own = column.hasBaseline() ? column.getBaseline() : scan.getPeriod();
        column.setBaseline(untilEndOf(own, metric, time, currentFrom));
        steps.forEach(
            step -> column.addSliceBaselines(untilEndOf(step, metric, time, currentFrom)));
      }
    }
    return bound.build();
  }

  private static long end(Period period, Timeline time) {
    return period.getAddedList().stream()
        .mapToLong(part -> Intervals.fromProto(part, time.calendar()).endMillis())
        .max()
        .orElseThrow();
  }

  private static Period untilEndOf(
      Period period, MetricDefinition metric, Timeline time, long currentFrom) {
    if (period.getAddedCount() == 0) {
      return period;
    }
    long end = end(period, time);
    if (end >= currentFrom) {
      return time.period(Interval.window(WindowLevel.ALL, 0));
    }
    BucketWidth width = time.width();
    long start = width.start(WindowLevel.MONTH, WindowLevel.MIN_TIME_MILLIS);
    Period.Builder level = Period.newBuilder();
    for (WindowLevel of : COARSEST_FIRST) {
      Interval part = Interval.between(of, width, start, width.start(of, end));
      if (part != null && !time.kept().keeps(part) && of != WindowLevel.MONTH && isSum(metric)) {
        return withoutRest(level, part, end, time);
      }
      if (part != null) {
        level.mergeFrom(time.period(part));
        start = part.endMillis();
      }
    }
    return level.build();
  }

  /**
   * Replaces expired buckets by the longer bucket that contains them, minus its part from the end
   * on. That part is retained, because it follows the query's own buckets.
   */
  private static Period withoutRest(
      Period.Builder level, Interval expired, long end, Timeline time) {
    BucketWidth width = time.width();
    List<WindowLevel> finer =
        COARSEST_FIRST.subList(COARSEST_FIRST.indexOf(expired.level()) - 1, COARSEST_FIRST.size());
    level.mergeFrom(time.period(width.window(finer.getFirst(), expired.startMillis())));
    for (int i = 1; i < finer.size(); i++) {
      Interval rest =
          Interval.between(
              finer.get(i),
              width,
              width.endAtOrAfter(finer.get(i), end),
              width.endAtOrAfter(finer.get(i - 1), end));
      if (rest != null) {
        level.addAllSubtracted(time.period(rest).getAddedList());
      }
    }
    return level.build();
  }

  private static boolean isSum(MetricDefinition metric) {
    return metric.hasFixedWindow()
        || metric.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET;
  }
}
