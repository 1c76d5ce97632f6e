package org.tallyring.query.plan;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Intervals;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.scan.ScanLimits;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/** Splits the time of a series or of cohorts into whole steps. */
final class SeriesPlanner {

  /** Cohorts return a number for each pair of steps. */
  private static final int MAX_COHORT_STEPS = 400;

  private static final int WEEK_DAYS = 7;

  /** Whole weeks, so that weekdays are compared with themselves. */
  private static final int YEAR_DAYS = 52 * WEEK_DAYS;

  private final QueryPlan plan;
  private final QueryRequest request;
  private final Timeline time;
  private final @Nullable CalendarPeriod period;
  private final @Nullable StepLength length;
  private final WindowLevel level;
  private final BucketWidth width;

  SeriesPlanner(QueryPlan plan, Timeline time) {
    this.plan = plan;
    this.request = plan.request();
    this.time = time;
    Window step = request.getStep();
    period = Windows.period(step).orElse(null);
    length =
        request.hasStepLength()
            ? StepLength.of(ProtoTimes.duration(request.getStepLength()), time.width())
            : null;
    if (length != null) {
      level = length.level();
      width = length.width();
    } else {
      level = period != null ? period.level() : Selections.step(step, time.width());
      width = step == Window.WINDOW_BUCKET ? time.width() : BucketWidth.MINUTE.in(time.calendar());
    }
  }

  TimedScan plan() {
    Interval whole = whole();
    Interval retained = retained(whole);
    if (retained == null) {
      String name =
          length == null ? Windows.name(request.getStep()) : DurationText.format(length.millis());
      throw QueryErrors.expired("step: " + name, level, time);
    }
    List<Interval> steps = new ArrayList<>();
    for (long start = retained.startMillis();
        start < retained.endMillis();
        start = steps.get(steps.size() - 1).endMillis()) {
      steps.add(step(start));
    }
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(retained));
    if (request.getCohorts()) {
      if (steps.size() > MAX_COHORT_STEPS) {
        throw ScanLimits.exceeded(MAX_COHORT_STEPS + " steps of cohorts");
      }
      addEarlierActivity(scan, retained);
    }
    steps.forEach(step -> scan.addSlices(time.period(step)));
    return TimedScan.of(scan, time.span(retained))
        .withSteps(request, steps.stream().map(Interval::startMillis).toList())
        .comparedWith(
            request.getCompare() == CompareWith.COMPARE_WITH_UNSPECIFIED
                ? null
                : earlier(whole, steps))
        .withNote(!retained.equals(whole), time.startsLater(retained.startMillis()));
  }

  private Interval step(long timeMillis) {
    if (length != null) {
      return length.containing(timeMillis);
    }
    return period == null
        ? width.window(level, width.start(level, timeMillis))
        : period.containing(timeMillis, time.calendar());
  }

  /** The steps from the one that contains the start to the one that contains the last moment. */
  private Interval whole() {
    WindowSelector window = request.getWindow();
    Calendar calendar = time.calendar();
    // Rejects selectors that contradict themselves.
    TimeSelection selection = time.selection(window);
    long start;
    long end;
    if (window.hasLast()) {
      end =
          window.hasTime()
              ? Selections.time(window.getTime(), window.getLocal(), calendar)
              : window.getSealed()
                  ? step(time.nowMillis() - time.latenessMillis()).startMillis()
                  : time.nowMillis();
      // The length is measured back from the end of the last step, which may be far after the end.
      end = period == null && length == null ? end : step(end - 1).endMillis();
      start = SeriesPeriod.start(level, width, ProtoTimes.duration(window.getLast()), end);
    } else if (Selections.isDateRange(window)) {
      end =
          window.hasEndTime()
              ? Selections.time(window.getEndTime(), window.getLocalEnd(), calendar)
              : time.nowMillis();
      start =
          window.hasStartTime()
              ? Selections.time(window.getStartTime(), window.getLocalStart(), calendar)
              : Math.min(end - 1, time.extent().orElseThrow().startMillis());
    } else if (RequestChecks.isAllTime(window)) {
      // The point limit applies only to points that can be returned.
      end = time.extent().orElseThrow().endMillis();
      start = time.extent().orElseThrow().startMillis();
      start = time.kept().from(level) > start ? Math.min(end, time.kept().from(level)) - 1 : start;
    } else {
      Interval interval =
          selection
              .resolve(
                  time.nowMillis(), time.latenessMillis(), time.width(), KeptBuckets.EVERYTHING)
              .interval();
      start = interval.startMillis();
      end = interval.endMillis();
    }
    Interval buckets = SeriesPeriod.of(level, width, start, end);
    return new Interval(
        level,
        width,
        step(buckets.startMillis()).startMillis(),
        step(buckets.endMillis() - 1).endMillis());
  }

  /** The steps that are retained as a whole; null if none is. */
  private @Nullable Interval retained(Interval steps) {
    long from = time.kept().from(level);
    return from <= steps.startMillis()
        ? steps
        : Interval.between(level, width, step(from - 1).endMillis(), steps.endMillis());
  }

  /** The whole earlier step next to each step; an empty slice where there is none. */
  private @Nullable TimedScan earlier(Interval whole, List<Interval> steps) {
    boolean adjacent = request.getCompare() == CompareWith.COMPARE_WITH_PERIOD;
    Interval before =
        adjacent
            ? stepsBefore(whole, steps.size())
            : Selections.earlier(request.getCompare(), whole);
    Interval retained = retained(before);
    if (retained == null) {
      return null;
    }
    int[] indexes = Selections.places(request.getCompare(), whole, before);
    long[] presentStarts = starts(whole);
    long[] earlierStarts = starts(before);
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(retained));
    long next = before.startMillis();
    for (Interval step : steps) {
      Interval then;
      if (adjacent) {
        then = step(next);
        next = then.endMillis();
      } else if (length != null) {
        then =
            length.daysBefore(
                step,
                request.getCompare() == CompareWith.COMPARE_WITH_WEEK ? WEEK_DAYS : YEAR_DAYS);
      } else {
        int first = indexes[Arrays.binarySearch(presentStarts, step.startMillis())];
        then =
            first < 0
                    || first >= earlierStarts.length
                    || earlierStarts[first] < retained.startMillis()
                ? null
                : step(earlierStarts[first]);
      }
      scan.addSlices(
          then == null || then.startMillis() < time.kept().from(level)
              ? Period.getDefaultInstance()
              : time.period(then));
    }
    return TimedScan.of(scan, time.span(retained)).withSteps(request, List.of());
  }

  /** Counts steps, because a change of clocks gives a step more or fewer buckets. */
  private Interval stepsBefore(Interval whole, int count) {
    long start = whole.startMillis();
    for (int i = 0; i < count; i++) {
      start = step(start - 1).startMillis();
    }
    return new Interval(level, width, start, whole.startMillis());
  }

  private static long[] starts(Interval interval) {
    return LongStream.iterate(
            interval.startMillis(), start -> start < interval.endMillis(), interval::end)
        .toArray();
  }

  /** Months never expire, so they show which keys were active before the first step. */
  private void addEarlierActivity(ScanPlan.Builder scan, Interval steps) {
    long monthOfStart = width.start(WindowLevel.MONTH, steps.startMillis());
    long month = width.start(WindowLevel.MONTH, time.extent().orElseThrow().startMillis());
    for (; month < monthOfStart; month = width.end(WindowLevel.MONTH, month)) {
      scan.addSlices(time.period(width.window(WindowLevel.MONTH, month)));
    }
    if (monthOfStart < steps.startMillis()) {
      Interval partial = width.window(WindowLevel.MONTH, monthOfStart);
      scan.addSlices(
          time.period(partial).toBuilder()
              .addSubtracted(
                  Intervals.toProto(
                      new Interval(level, width, steps.startMillis(), partial.endMillis()))));
    }
    scan.setEarlierSlices(scan.getSlicesCount());
  }
}
