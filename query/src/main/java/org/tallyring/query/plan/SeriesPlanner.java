package org.tallyring.query.plan;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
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
import org.tallyring.topology.window.NotKeptException;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Splits the time of a series or of cohorts into steps. The first and the last step are clipped to
 * that time, so that the steps add up to its total.
 */
final class SeriesPlanner {

  /** Cohorts return a number for each pair of steps. */
  private static final int MAX_COHORT_STEPS = 400;

  private static final int WEEK_DAYS = 7;

  /** Whole weeks, so that weekdays are compared with themselves. */
  private static final int YEAR_DAYS = 52 * WEEK_DAYS;

  private static final List<WindowLevel> FINEST_FIRST =
      List.of(WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH);

  /** A start and an end, not necessarily on bucket boundaries. */
  private record Bounds(long startMillis, long endMillis) {}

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
    Bounds requested = requested();
    // Rejects an empty time, and one with too many points.
    SeriesPeriod.of(level, width, requested.startMillis(), requested.endMillis());
    long keptFrom = time.kept().from(level);
    boolean startsLater =
        keptFrom > requested.startMillis() && !isRetainedFrom(requested.startMillis());
    long start = startsLater ? step(keptFrom - 1).endMillis() : requested.startMillis();
    if (start >= requested.endMillis()) {
      String name =
          length == null ? Windows.name(request.getStep()) : DurationText.format(length.millis());
      throw QueryErrors.expired("step: " + name, level, time);
    }
    Interval covered = enclosing(start, requested.endMillis());
    boolean isWider = covered.startMillis() < start || covered.endMillis() > requested.endMillis();
    List<Interval> steps = steps(covered.startMillis(), covered.endMillis());
    List<Interval> parts = steps.stream().map(step -> clip(step, covered)).toList();
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(covered));
    if (request.getCohorts()) {
      if (steps.size() > MAX_COHORT_STEPS) {
        throw ScanLimits.exceeded(MAX_COHORT_STEPS + " steps of cohorts");
      }
      addEarlierActivity(scan, covered.startMillis());
    }
    parts.forEach(part -> scan.addSlices(time.period(part)));
    return TimedScan.of(scan, new Resolved(covered, true, isWider, time.span(covered).state()))
        .withSteps(request, parts.stream().map(Interval::startMillis).toList())
        .comparedWith(
            request.getCompare() == CompareWith.COMPARE_WITH_UNSPECIFIED
                ? null
                : earlier(steps, parts))
        .withNote(startsLater, time.startsLater(start))
        .withNote(
            isWider,
            "the result covers %s to %s, because no retained buckets have the requested boundaries"
                .formatted(
                    time.calendar().text(covered.startMillis()),
                    time.calendar().text(covered.endMillis())));
  }

  /** A sliding window retains the end of a step whose beginning has left its horizon. */
  private boolean isRetainedFrom(long startMillis) {
    long stepEnd = step(startMillis).endMillis();
    return stepEnd >= time.kept().from(level)
        && time.kept().keeps(buckets(time.width().start(WindowLevel.MINUTE, startMillis), stepEnd));
  }

  /** The whole steps that overlap a time. */
  private List<Interval> steps(long startMillis, long endMillis) {
    List<Interval> steps = new ArrayList<>();
    for (long next = startMillis;
        next < endMillis;
        next = steps.get(steps.size() - 1).endMillis()) {
      steps.add(step(next));
    }
    return steps;
  }

  private Interval step(long timeMillis) {
    if (length != null) {
      return length.containing(timeMillis);
    }
    return period == null
        ? width.window(level, width.start(level, timeMillis))
        : period.containing(timeMillis, time.calendar());
  }

  /** The time of the total with the same parameters, without the empty steps before or after it. */
  private Bounds requested() {
    WindowSelector window = Selections.withExclusiveEnd(request.getWindow(), time.width());
    // Rejects selectors that contradict themselves.
    TimeSelection selection = time.selection(window);
    if (window.hasLast()) {
      return span(window, selection);
    }
    if (Selections.isDateRange(window)) {
      long now = time.nowMillis();
      long end =
          window.hasEndTime()
              ? Selections.time(window.getEndTime(), window.getLocalEnd(), time.calendar())
              : Math.min(step(now).endMillis(), width.endAtOrAfter(WindowLevel.DAY, now + 1));
      return new Bounds(
          window.hasStartTime()
              ? Selections.time(window.getStartTime(), window.getLocalStart(), time.calendar())
              : step(Math.min(end - 1, time.extent().orElseThrow().startMillis())).startMillis(),
          end);
    }
    if (RequestChecks.isAllTime(window)) {
      // The point limit applies only to points that can be returned.
      long end = time.extent().orElseThrow().endMillis();
      long start = time.extent().orElseThrow().startMillis();
      start = time.kept().from(level) > start ? Math.min(end, time.kept().from(level)) - 1 : start;
      return new Bounds(step(start).startMillis(), step(end - 1).endMillis());
    }
    Interval interval = resolve(selection, KeptBuckets.EVERYTHING);
    return new Bounds(interval.startMillis(), interval.endMillis());
  }

  private Bounds span(WindowSelector window, TimeSelection selection) {
    BucketWidth base = time.width();
    long end =
        window.hasTime()
            ? Selections.time(window.getTime(), window.getLocal(), time.calendar())
            : window.getSealed()
                ? base.start(WindowLevel.MINUTE, time.nowMillis() - time.latenessMillis())
                : time.nowMillis();
    try {
      Interval total = resolve(selection, time.kept());
      return new Bounds(
          total.startMillis(), Math.min(total.endMillis(), step(end - 1).endMillis()));
    } catch (NotKeptException | IllegalArgumentException noTotal) {
      // Unlike a total, a series may be partly expired, shorter than a bucket or in the future.
      Duration last = ProtoTimes.duration(window.getLast());
      return new Bounds(
          SeriesPeriod.start(WindowLevel.MINUTE, base, last, end),
          base.endAtOrAfter(WindowLevel.MINUTE, end));
    }
  }

  private Interval resolve(TimeSelection selection, KeptBuckets kept) {
    return selection
        .resolve(time.nowMillis(), time.latenessMillis(), time.width(), kept)
        .interval();
  }

  /** The shortest retained time around a start and an end, as with {@code align=around}. */
  private Interval enclosing(long startMillis, long endMillis) {
    BucketWidth base = time.width();
    return FINEST_FIRST.stream()
        .filter(finer -> finer.compareTo(level) <= 0)
        .map(finer -> buckets(base.start(finer, startMillis), base.endAtOrAfter(finer, endMillis)))
        .filter(around -> time.kept().cover(around) != null)
        .findFirst()
        .orElseThrow(() -> QueryErrors.expired("window: this time", level, time));
  }

  /** The longest buckets, up to those of a step, between two boundaries of base buckets. */
  private Interval buckets(long startMillis, long endMillis) {
    return Lists.reverse(FINEST_FIRST).stream()
        .filter(finer -> finer.compareTo(level) <= 0)
        .map(finer -> Interval.between(finer, time.width(), startMillis, endMillis))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow();
  }

  private Interval clip(Interval step, Interval covered) {
    long start = Math.max(step.startMillis(), covered.startMillis());
    long end = Math.min(step.endMillis(), covered.endMillis());
    return start == step.startMillis() && end == step.endMillis() ? step : buckets(start, end);
  }

  /** The same part of the earlier step next to each step; an empty slice where there is none. */
  private @Nullable TimedScan earlier(List<Interval> steps, List<Interval> parts) {
    Interval whole =
        new Interval(
            level, width, steps.get(0).startMillis(), steps.get(steps.size() - 1).endMillis());
    boolean adjacent = request.getCompare() == CompareWith.COMPARE_WITH_PERIOD;
    Interval before =
        adjacent ? periodBefore(whole) : Selections.earlier(request.getCompare(), whole);
    int[] indexes = Selections.places(request.getCompare(), whole, before);
    long[] presentStarts = starts(whole);
    long[] earlierStarts = starts(before);
    ScanPlan.Builder scan = plan.scan().toBuilder();
    long start = Long.MAX_VALUE;
    long end = Long.MIN_VALUE;
    long next = before.startMillis();
    for (int i = 0; i < steps.size(); i++) {
      Interval step = steps.get(i);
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
        then = first < 0 || first >= earlierStarts.length ? null : step(earlierStarts[first]);
      }
      Interval part = then == null ? null : samePart(parts.get(i), step, then);
      if (part == null
          || part.startMillis() < time.kept().from(level)
          || time.kept().cover(part) == null) {
        scan.addSlices(Period.getDefaultInstance());
      } else {
        scan.addSlices(time.period(part));
        start = Math.min(start, part.startMillis());
        end = Math.max(end, part.endMillis());
      }
    }
    if (start > end) {
      return null;
    }
    Interval covered = buckets(start, end);
    return TimedScan.of(scan.setPeriod(time.period(covered)), time.span(covered))
        .withSteps(request, List.of());
  }

  /** Clips an earlier step as a step is clipped; null if nothing remains. */
  private @Nullable Interval samePart(Interval part, Interval step, Interval then) {
    if (part.equals(step)) {
      return then;
    }
    long start =
        part.startMillis() == step.startMillis()
            ? then.startMillis()
            : sameTime(part.startMillis(), step, then);
    long end =
        part.endMillis() == step.endMillis()
            ? then.endMillis()
            : sameTime(part.endMillis(), step, then);
    return start < end ? buckets(start, end) : null;
  }

  /** Moves a time within a step to an earlier step. Days and months follow the zone's clock. */
  private long sameTime(long timeMillis, Interval step, Interval then) {
    long same = then.startMillis() + timeMillis - step.startMillis();
    if (level.compareTo(WindowLevel.DAY) >= 0) {
      Calendar calendar = time.calendar();
      ChronoUnit unit = level == WindowLevel.MONTH ? ChronoUnit.MONTHS : ChronoUnit.DAYS;
      long back =
          unit.between(calendar.dateOf(then.startMillis()), calendar.dateOf(step.startMillis()));
      LocalDate date = calendar.dateOf(timeMillis);
      Duration days = Duration.ofDays(ChronoUnit.DAYS.between(date.minus(back, unit), date));
      same = calendar.firstAt(calendar.localTime(timeMillis) - days.toMillis());
    }
    return Math.min(then.endMillis(), time.width().start(WindowLevel.MINUTE, same));
  }

  /**
   * Counts steps, because a change of clocks gives a step more or fewer buckets. A span goes back
   * by its length, although its two clipped steps are one step more.
   */
  private Interval periodBefore(Interval whole) {
    WindowSelector window = request.getWindow();
    long from =
        window.hasLast()
            ? SeriesPeriod.start(
                level, width, ProtoTimes.duration(window.getLast()), whole.endMillis())
            : whole.startMillis();
    long start = whole.startMillis();
    for (int count = steps(from, whole.endMillis()).size(); count > 0; count--) {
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
  private void addEarlierActivity(ScanPlan.Builder scan, long startMillis) {
    long monthOfStart = width.start(WindowLevel.MONTH, startMillis);
    long month = width.start(WindowLevel.MONTH, time.extent().orElseThrow().startMillis());
    for (; month < monthOfStart; month = width.end(WindowLevel.MONTH, month)) {
      scan.addSlices(time.period(width.window(WindowLevel.MONTH, month)));
    }
    if (monthOfStart < startMillis) {
      Interval partial = width.window(WindowLevel.MONTH, monthOfStart);
      scan.addSlices(
          time.period(partial).toBuilder()
              .addSubtracted(Intervals.toProto(buckets(startMillis, partial.endMillis()))));
    }
    scan.setEarlierSlices(scan.getSlicesCount());
  }
}
