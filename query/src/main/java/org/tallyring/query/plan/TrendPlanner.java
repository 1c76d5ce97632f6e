package org.tallyring.query.plan;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.Baseline;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Trend;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.WindowLevel;

/**
 * Chooses the baseline of a trend: the same hour, day or week of up to four earlier weeks, as far
 * as they are retained and have counts, or else the time right before.
 */
public final class TrendPlanner {

  private static final int WEEKS = 4;
  private static final int WEEK_DAYS = 7;
  private static final int DEFAULT_BASELINE_HOURS = 24;
  private static final long SECOND_MILLIS = 1_000;
  private static final double HOUR_MILLIS = 3_600_000;

  private final QueryPlan plan;
  private final Timeline time;
  private final Resolved present;

  /** Latest first. */
  private final List<Interval> weeks;

  /**
   * Resolves the window of a trend.
   *
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW or WINDOW_NOT_RETAINED
   */
  public TrendPlanner(QueryPlan plan, Timeline time) {
    this.plan = plan;
    this.time = time;
    WindowSelector.Builder window = plan.request().getWindow().toBuilder();
    Window kind =
        window.getWindow() == Window.WINDOW_UNSPECIFIED ? Window.WINDOW_HOUR : window.getWindow();
    if (window.hasLast()
        || Selections.isDateRange(window.build())
        || !Set.of(Window.WINDOW_HOUR, Window.WINDOW_DAY, Window.WINDOW_WEEK).contains(kind)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          "window",
          "window: trending needs hour, day or week");
    }
    boolean hasHours = plan.request().getTrend().hasBaselineHours();
    if (hasHours && kind != Window.WINDOW_HOUR) {
      throw QueryErrors.conflict("baseline_hours", "window=" + Windows.name(kind));
    }
    if (window.getAtCase() == WindowSelector.AtCase.AT_NOT_SET) {
      window.setCurrent(true);
    }
    present = time.resolve(window.setWindow(kind).build());
    weeks =
        IntStream.rangeClosed(1, hasHours ? 0 : WEEKS)
            .mapToObj(this::weeksBefore)
            .filter(this::isSameHour)
            .filter(time.kept()::keeps)
            .toList();
  }

  /** False if the clock skipped the hour in an earlier week, so that another one took its place. */
  private boolean isSameHour(Interval earlier) {
    return earlier.level() != WindowLevel.HOUR
        || Cycle.HOUR_OF_DAY.groupOf(earlier.startMillis(), time.calendar())
            == Cycle.HOUR_OF_DAY.groupOf(present.interval().startMillis(), time.calendar());
  }

  private Interval weeksBefore(int number) {
    Interval window = present.interval();
    return window.level() == WindowLevel.HOUR
        ? window.weeksBefore(number)
        : days(
            daysBefore(window.startMillis(), number * WEEK_DAYS),
            daysBefore(window.endMillis(), number * WEEK_DAYS));
  }

  private long daysBefore(long dayStartMillis, int days) {
    return time.calendar().startOf(time.calendar().dateOf(dayStartMillis).minusDays(days));
  }

  private Interval days(long startMillis, long endMillis) {
    // A zone may have skipped a whole date.
    return new Interval(
        WindowLevel.DAY,
        time.width(),
        startMillis,
        Math.max(endMillis, time.width().end(WindowLevel.DAY, startMillis)));
  }

  /** The scan that shows which earlier weeks have counts; empty if there are none to check. */
  public Optional<TimedScan> weeksScan() {
    if (weeks.isEmpty()) {
      return Optional.empty();
    }
    ScanPlan.Builder scan =
        ScanPlan.newBuilder().setOutputs(1).setPeriod(time.period(weeks.get(0)));
    scan.addColumnsBuilder().setMetric(plan.metric().getName());
    weeks.forEach(week -> scan.addSlices(time.period(week)));
    return Optional.of(TimedScan.of(scan, time.span(weeks.get(0))));
  }

  /**
   * The scan of the trend.
   *
   * @param counted the result of {@link #weeksScan}
   */
  public TimedScan plan(ScanResponse counted) {
    List<Interval> ofWeeks =
        counted.getGroupsList().stream()
            .filter(
                group ->
                    group.getId().hasSlice() && Aggregate.valueOf(group.getSums(0)).orElse(1) != 0)
            .map(group -> group.getId().getSlice())
            .sorted()
            .map(weeks::get)
            .toList();
    List<Interval> parts = ofWeeks.isEmpty() ? rightBefore() : ofWeeks;
    long baselineMillis =
        parts.stream().mapToLong(part -> part.endMillis() - part.startMillis()).sum();
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(present.interval()));
    scan.getScoringBuilder().setBaselineMillis(baselineMillis).setElapsedMillis(elapsedMillis());
    parts.forEach(
        part ->
            scan.getColumnsBuilder(scan.getScoring().getColumns(1))
                .getBaselineBuilder()
                .addAdded(Intervals.toProto(part)));
    return TimedScan.of(scan, present)
        .withBaseline(
            Baseline.newBuilder()
                .setWeeks(ofWeeks.size())
                .setHours(baselineMillis / HOUR_MILLIS)
                .setStartTime(
                    ProtoTimes.timestamp(
                        parts.stream().mapToLong(Interval::startMillis).min().orElseThrow()))
                .build());
  }

  /**
   * Whole seconds, so that the queries of one second share a result. Frequent users are there from
   * the start of a window, so for them all of it counts as elapsed.
   */
  private long elapsedMillis() {
    Interval window = present.interval();
    long until =
        plan.metric().hasDistinct()
            ? window.endMillis()
            : Math.min(time.nowMillis(), window.endMillis());
    return Math.max(1, (until - window.startMillis()) / SECOND_MILLIS) * SECOND_MILLIS;
  }

  /**
   * The retained windows right before, each as an interval of its own, since users count per
   * window.
   */
  private List<Interval> rightBefore() {
    Interval window = present.interval();
    Trend trend = plan.request().getTrend();
    int count =
        present.period() != null
            ? 1
            : window.level() == WindowLevel.DAY
                ? WEEK_DAYS
                : trend.hasBaselineHours() ? trend.getBaselineHours() : DEFAULT_BASELINE_HOURS;
    List<Interval> windows =
        Stream.iterate(window.before(), Interval::before).limit(count).toList();
    List<Interval> retained = windows.stream().filter(time.kept()::keeps).toList();
    if (!retained.isEmpty()) {
      return retained;
    }
    // A sliding window's cutoff moves by the millisecond. The next whole minute is still retained
    // when the scan runs.
    long from =
        time.width()
            .common(BucketWidth.MINUTE)
            .endAtOrAfter(
                WindowLevel.MINUTE,
                Math.max(
                    windows.get(count - 1).startMillis(), time.kept().from(WindowLevel.MINUTE)));
    if (from >= window.startMillis()) {
      throw QueryErrors.expired("baseline_hours: the baseline", WindowLevel.MINUTE, time);
    }
    return List.of(new Interval(WindowLevel.MINUTE, time.width(), from, window.startMillis()));
  }
}
