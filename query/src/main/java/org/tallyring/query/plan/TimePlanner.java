package org.tallyring.query.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Comparison;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Resolves the time of a query to retained buckets. Trends have their own {@link TrendPlanner}.
 *
 * <p>A funnel reads the finest level that is retained for its whole time, and has at most {@link
 * #MAX_BUCKETS} buckets in it.
 */
public final class TimePlanner {

  /** The most buckets that a funnel or a cycle reads one by one. */
  static final int MAX_BUCKETS = 100_000;

  private TimePlanner() {}

  /** Whether the time of a query depends on where there are counts. */
  public static boolean needsExtent(QueryPlan plan) {
    WindowSelector window = plan.request().getWindow();
    boolean sliced = plan.cycle() != null || plan.request().getStep() != Window.WINDOW_UNSPECIFIED;
    return plan.scan().getKind() != ScanPlan.Kind.KIND_GROUPS
        || plan.request().hasTrend()
        || RequestChecks.hasExpected(plan.request())
        || (window.hasEndTime() && !window.hasStartTime())
        || (sliced && RequestChecks.isAllTime(window));
  }

  /**
   * The scan of a query.
   *
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW, WINDOW_NOT_RETAINED or QUERY_LIMIT
   */
  public static TimedScan plan(QueryPlan plan, Timeline time) {
    return Levels.bind(resolve(plan, time), plan, time);
  }

  private static TimedScan resolve(QueryPlan plan, Timeline time) {
    QueryRequest request = plan.request();
    if (request.getStep() != Window.WINDOW_UNSPECIFIED) {
      return Selections.translated(() -> SeriesPlanner.of(plan, time).plan());
    }
    if (request.getFunnelCount() > 0) {
      return request.getAnyOrder() ? unorderedFunnel(plan, time) : funnel(plan, time);
    }
    Cycle cycle = plan.cycle();
    boolean allTime = RequestChecks.isAllTime(request.getWindow());
    if (allTime && request.getComparePrevious()) {
      throw QueryErrors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          "compare_previous",
          "all time",
          "a window that has one before it");
    }
    Comparison comparison = compare(request, time);
    Resolved present =
        cycle != null && allTime
            ? time.span(retainedExtent(cycle.level(), time))
            : comparison.present();
    // A comparison cuts back a time in progress, but its levels stay current and keep changing.
    long end = present.interval().endMillis();
    if (request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED
        && Levels.count(plan.scan()) > 0
        && end <= time.nowMillis()
        && time.resolve(request.getWindow()).interval().endMillis() >= time.nowMillis()) {
      end = Long.MAX_VALUE;
      present = new Resolved(present.interval(), true, present.isWider(), Resolved.State.CHANGING);
    }
    TimedScan scan = scan(plan, present, time);
    if (scan == null) {
      throw QueryErrors.expired(
          cycle == null ? "window: this time" : "by: " + cycle.text(),
          cycle == null ? present.interval().level() : cycle.level(),
          time);
    }
    long start = present.interval().startMillis();
    TimedScan bound =
        ComparedConditions.bind(
            scan.withScan(scan.scan(), end),
            comparison.before() == null
                ? null
                : scan(plan, comparison.earlier(time.nowMillis(), time.latenessMillis()), time));
    return cycle != null && allTime
        ? bound.withNote(start > time.extent().orElseThrow().startMillis(), time.startsLater(start))
        : bound;
  }

  private static Comparison compare(QueryRequest request, Timeline time) {
    TimeSelection selection = time.selection(request.getWindow());
    if (request.getComparePrevious()) {
      return Selections.compare(
          selection, time.nowMillis(), time.latenessMillis(), time.width(), time.kept());
    }
    return request.getCompare() == CompareWith.COMPARE_WITH_UNSPECIFIED
        ? new Comparison(
            Selections.resolve(
                selection, time.nowMillis(), time.latenessMillis(), time.width(), time.kept()),
            null)
        : Selections.compare(
            selection,
            request.getCompare(),
            time.nowMillis(),
            time.latenessMillis(),
            time.width(),
            time.kept());
  }

  private static Interval retainedExtent(WindowLevel level, Timeline time) {
    Extent extent = time.extent().orElseThrow();
    BucketWidth width = time.width();
    return Selections.kept(
        new Interval(
            level,
            width,
            width.start(level, extent.startMillis()),
            width.endAtOrAfter(level, extent.endMillis())),
        time.kept());
  }

  /** Null if buckets that it needs have expired. */
  private static @Nullable TimedScan scan(QueryPlan plan, Resolved resolved, Timeline time) {
    Period period = time.period(List.of(resolved.interval()));
    if (period == null) {
      return null;
    }
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(period);
    Cycle cycle = plan.cycle();
    for (List<Interval> pieces :
        cycle == null ? List.<List<Interval>>of() : pieces(cycle, resolved.interval(), time)) {
      Period slice = time.period(pieces);
      if (slice == null) {
        return null;
      }
      scan.addSlices(slice);
    }
    return TimedScan.of(scan, resolved);
  }

  /** Splits an interval into the parts that belong to each group of a cycle. */
  private static List<List<Interval>> pieces(Cycle cycle, Interval whole, Timeline time) {
    List<List<Interval>> groups =
        Stream.<List<Interval>>generate(ArrayList::new).limit(cycle.groups().size()).toList();
    BucketWidth width = time.width();
    WindowLevel level = whole.level().compareTo(cycle.level()) < 0 ? whole.level() : cycle.level();
    int count = 0;
    for (long start = whole.startMillis(); start < whole.endMillis(); ) {
      if (++count > MAX_BUCKETS) {
        throw ScanLimits.exceeded("100,000 hours or days");
      }
      long end =
          Math.min(whole.endMillis(), width.end(cycle.level(), width.start(cycle.level(), start)));
      groups.get(cycle.groupOf(start, time.calendar())).add(new Interval(level, width, start, end));
      start = end;
    }
    return groups;
  }

  /** Steps within one slice count as in order, so the whole time is one slice. */
  private static TimedScan unorderedFunnel(QueryPlan plan, Timeline time) {
    Resolved present = compare(plan.request(), time).present();
    TimedScan whole = scan(plan, present, time);
    if (whole == null) {
      throw QueryErrors.expired("steps: a funnel", present.interval().level(), time);
    }
    return whole.withScan(
        whole.scan().toBuilder().addSlices(whole.scan().getPeriod()).build(), whole.endMillis());
  }

  /** Reads the finest level that is retained for the whole time and has few enough buckets. */
  private static TimedScan funnel(QueryPlan plan, Timeline time) {
    WindowSelector window = plan.request().getWindow();
    Resolved selected = time.resolve(window);
    Interval given = RequestChecks.isAllTime(window) ? null : selected.interval();
    Extent extent = time.extent().orElseThrow();
    BucketWidth width = time.width();
    for (WindowLevel level :
        List.of(WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH)) {
      Interval whole =
          given == null
              ? new Interval(
                  level,
                  width,
                  width.start(level, extent.startMillis()),
                  width.endAtOrAfter(level, extent.endMillis()))
              : Interval.between(level, width, given.startMillis(), given.endMillis());
      if (whole != null && time.kept().keeps(whole) && isSmall(whole)) {
        ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(whole));
        for (long start = whole.startMillis();
            start < whole.endMillis();
            start = whole.end(start)) {
          scan.addSlices(time.period(whole.bucket(start)));
        }
        return TimedScan.of(scan, time.span(whole, selected));
      }
    }
    throw given == null || time.kept().keeps(given)
        ? ScanLimits.exceeded("100,000 buckets")
        : QueryErrors.expired("steps: a funnel", given.level(), time);
  }

  private static boolean isSmall(Interval interval) {
    long start = interval.startMillis();
    for (int buckets = 0; buckets < MAX_BUCKETS && start < interval.endMillis(); buckets++) {
      start = interval.end(start);
    }
    return start >= interval.endMillis();
  }
}
