package org.tallyring.query.plan;

import com.google.common.collect.Lists;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import java.util.stream.Stream;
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
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.Earlier;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.NotKeptException;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.Shift;
import org.tallyring.topology.window.TimeSelection;
import org.tallyring.topology.window.WindowLevel;

/**
 * Splits the time of a series or of cohorts into steps. The first and the last step are clipped to
 * that time, so that the steps add up to its total.
 */
final class SeriesPlanner {

  /** Cohorts return a number for each pair of steps. */
  private static final int MAX_COHORT_STEPS = 400;

  private static final List<WindowLevel> FINEST_FIRST =
      List.of(WindowLevel.MINUTE, WindowLevel.HOUR, WindowLevel.DAY, WindowLevel.MONTH);

  /**
   * A start and an end, not necessarily on bucket boundaries.
   *
   * @param isExact false for a short span that was rounded to whole buckets
   */
  private record Bounds(long startMillis, long endMillis, boolean isExact) {
    Bounds(long startMillis, long endMillis) {
      this(startMillis, endMillis, true);
    }
  }

  private final QueryPlan plan;
  private final QueryRequest request;
  private final Timeline time;
  private final Window step;
  private final @Nullable CalendarPeriod period;
  private final @Nullable StepLength length;
  private final WindowLevel level;
  private final BucketWidth width;

  /** The planner of a query's step, or of the shortest step that serves an automatic one. */
  static SeriesPlanner of(QueryPlan plan, Timeline time) {
    QueryRequest request = plan.request();
    if (!request.getAutoStep()) {
      return new SeriesPlanner(plan, time, request.getStep());
    }
    // Months have no usual counts.
    boolean hasExpected = RequestChecks.hasExpected(request);
    List<SeriesPlanner> covering =
        Stream.of(Window.WINDOW_HOUR, Window.WINDOW_DAY, Window.WINDOW_MONTH)
            .filter(step -> !hasExpected || step != Window.WINDOW_MONTH)
            .map(step -> new SeriesPlanner(plan, time, step))
            .filter(SeriesPlanner::coversWholeTime)
            .toList();
    return covering.stream()
        .filter(SeriesPlanner::coversComparedTime)
        .findFirst()
        .or(() -> covering.stream().findFirst())
        .orElseGet(() ->
            new SeriesPlanner(plan, time, hasExpected ? Window.WINDOW_DAY : Window.WINDOW_HOUR));
  }

  private SeriesPlanner(QueryPlan plan, Timeline time, Window step) {
    this.plan = plan;
    this.request = plan.request();
    this.time = time;
    this.step = step;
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

  private boolean coversWholeTime() {
    Bounds requested = requested();
    long start =
        RequestChecks.isAllTime(request.getWindow())
            ? time.extent().orElseThrow().startMillis()
            : requested.startMillis();
    long levels = Math.max(1, Levels.count(plan.scan()));
    return !hasExpired(start)
        && LongStream.iterate(
                start, next -> next < requested.endMillis(), next -> step(next).endMillis())
            .skip(SeriesPeriod.MAX_POINTS / levels)
            .findAny()
            .isEmpty();
  }

  /** Only a whole step is sure to have a counterpart, so a longer step than the time is no help. */
  private boolean coversComparedTime() {
    CompareWith compare = request.getCompare();
    if (compare == CompareWith.COMPARE_WITH_UNSPECIFIED
        || (compare == CompareWith.COMPARE_WITH_WEEK && level == WindowLevel.MONTH)) {
      return false;
    }
    Bounds requested = requested();
    return step(requested.endMillis()).startMillis() > step(requested.startMillis() - 1).endMillis()
        && !hasExpired(shift(requested).start(requested.startMillis(), time.width()));
  }

  TimedScan plan() {
    Bounds requested = requested();
    // Rejects an empty time, and one with too many points.
    SeriesPeriod.of(level, width, requested.startMillis(), requested.endMillis());
    boolean startsLater = hasExpired(requested.startMillis());
    long start =
        startsLater ? step(time.kept().from(level) - 1).endMillis() : requested.startMillis();
    if (start >= requested.endMillis()) {
      String name = length == null ? Windows.name(step) : DurationText.format(length.millis());
      throw QueryErrors.expired("step: " + name, level, time);
    }
    Interval covered = enclosing(start, requested.endMillis());
    boolean isWider = covered.startMillis() < start || covered.endMillis() > requested.endMillis();
    List<Interval> steps = steps(covered.startMillis(), covered.endMillis());
    List<Interval> parts = steps.stream().map(each -> clip(each, covered)).toList();
    ScanPlan.Builder scan = plan.scan().toBuilder().setPeriod(time.period(covered));
    if (request.getCohorts()) {
      if (steps.size() > MAX_COHORT_STEPS) {
        throw ScanLimits.exceeded(MAX_COHORT_STEPS + " steps of cohorts");
      }
      addEarlierActivity(scan, covered.startMillis());
    }
    parts.forEach(part -> scan.addSlices(time.period(part)));
    boolean isExact = requested.isExact();
    Resolved resolved =
        new Resolved(covered, true, isWider || !isExact, isExact, time.span(covered).state(), null);
    TimedScan present =
        TimedScan.of(scan, resolved)
            .withSteps(request, step, parts.stream().map(Interval::startMillis).toList());
    return (request.getCompare() == CompareWith.COMPARE_WITH_UNSPECIFIED
            ? present
            : compared(present, parts, shift(requested)))
        .withNote(startsLater, time.startsLater(start))
        .withNote(
            isWider,
            "the result covers %s to %s, because no retained buckets have the requested boundaries"
                .formatted(
                    time.calendar().text(covered.startMillis()),
                    time.calendar().text(covered.endMillis())));
  }

  /** A sliding window retains the end of a step whose beginning has left its horizon. */
  private boolean hasExpired(long startMillis) {
    long keptFrom = time.kept().from(level);
    long stepEnd = step(startMillis).endMillis();
    return keptFrom > startMillis
        && (stepEnd < keptFrom
            || !time.kept()
                .keeps(buckets(time.width().start(WindowLevel.MINUTE, startMillis), stepEnd)));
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
    Interval interval = resolve(selection, KeptBuckets.EVERYTHING).interval();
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
      Resolved total = resolve(selection, time.kept());
      return new Bounds(
          total.interval().startMillis(),
          Math.min(total.interval().endMillis(), step(end - 1).endMillis()),
          total.isExact());
    } catch (NotKeptException | IllegalArgumentException noTotal) {
      // Unlike a total, a series may be partly expired, shorter than a bucket or in the future.
      Duration last = ProtoTimes.duration(window.getLast());
      return new Bounds(
          SeriesPeriod.start(WindowLevel.MINUTE, base, last, end),
          base.endAtOrAfter(WindowLevel.MINUTE, end));
    }
  }

  private Resolved resolve(TimeSelection selection, KeptBuckets kept) {
    return selection.resolve(time.nowMillis(), time.latenessMillis(), time.width(), kept);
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

  /**
   * Moves the boundaries of the steps back, so that the earlier steps have no gaps or overlaps, and
   * add up to the earlier time. A step without a retained counterpart gets an empty slice.
   */
  private TimedScan compared(TimedScan present, List<Interval> parts, Shift shift) {
    BucketWidth base = time.width();
    ScanPlan.Builder scan = plan.scan().toBuilder();
    long first = Long.MAX_VALUE;
    long last = Long.MIN_VALUE;
    boolean hasExtraDays = false;
    long start = shift.start(parts.getFirst().startMillis(), base);
    for (Interval part : parts) {
      // The local time goes back in a repeated hour.
      long end = Math.max(start, shift.end(part.endMillis(), base));
      Interval then = start == end || start < time.kept().from(level) ? null : buckets(start, end);
      if (then == null || time.kept().cover(then) == null) {
        scan.addSlices(Period.getDefaultInstance());
      } else {
        scan.addSlices(time.period(then));
        first = Math.min(first, start);
        last = end;
        // Half a day, because a change of clocks adds an hour too.
        hasExtraDays |=
            Duration.ofMillis(end - start - (part.endMillis() - part.startMillis())).toHours() > 12;
      }
      start = end;
    }
    if (first > last) {
      return present;
    }
    Interval covered = buckets(first, last);
    return present
        .comparedWith(
            TimedScan.of(scan.setPeriod(time.period(covered)), time.span(covered))
                .withSteps(request, step, List.of()))
        .withNote(
            hasExtraDays && level != WindowLevel.MONTH,
            "an earlier month has more days, which are compared with the last step of the later month");
  }

  /**
   * Whole days go back as far as their total does. Any other time keeps its steps aligned, and so
   * do steps of months.
   */
  private Shift shift(Bounds requested) {
    Earlier earlier = Selections.earlier(request.getCompare());
    WindowSelector window = request.getWindow();
    long start = requested.startMillis();
    long end =
        Selections.isDateRange(window) && !window.hasEndTime()
            ? width.endAtOrAfter(WindowLevel.DAY, requested.endMillis())
            : requested.endMillis();
    Interval dates = Interval.between(WindowLevel.MONTH, width, start, end);
    dates = dates == null ? Interval.between(WindowLevel.DAY, width, start, end) : dates;
    if (dates != null && !window.hasLast() && level != WindowLevel.MONTH) {
      return Shift.of(earlier, dates);
    }
    // Counts steps, because a change of clocks gives a step more or fewer buckets. A span goes back
    // by its length, although its two clipped steps are one step more.
    long stepsEnd = step(requested.endMillis() - 1).endMillis();
    long from =
        window.hasLast() && requested.isExact()
            ? SeriesPeriod.start(level, width, ProtoTimes.duration(window.getLast()), stepsEnd)
            : start;
    long stepsStart = step(start).startMillis();
    long before = stepsStart;
    for (int count = steps(from, stepsEnd).size(); count > 0; count--) {
      before = step(before - 1).startMillis();
    }
    if (earlier == Earlier.WEEK && level == WindowLevel.MONTH) {
      throw new IllegalArgumentException("compare: week (expected: period or year for a month)");
    }
    return Shift.of(earlier, new Interval(level, width, before, stepsStart));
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
