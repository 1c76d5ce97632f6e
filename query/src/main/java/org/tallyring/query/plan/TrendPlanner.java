package org.tallyring.query.plan;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.primitives.Doubles;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Trend;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.usual.Usual;
import org.tallyring.query.usual.UsualHistory;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.Resolved;
import org.tallyring.topology.window.WindowLevel;

/**
 * Chooses the references of a trend: the same part of up to four earlier weeks, or else of earlier
 * days, or else the time right before. They must be retained, and the metric must have counts in
 * them.
 *
 * <p>The time right before is the previous 24 hours or 7 days, scaled to the present total.
 *
 * <p>A sliding window uses the minutes that it retains. For a distinct metric, the whole window
 * counts as elapsed.
 */
public final class TrendPlanner {

  private static final int WEEK_DAYS = 7;
  private static final int HISTORY_DAYS = 35;
  private static final int DEFAULT_BASELINE_HOURS = 24;

  private final QueryPlan plan;
  private final Timeline time;
  private final Resolved present;
  private final ElapsedPart elapsed;

  /** The same part of earlier days, by their distance. */
  private final SortedMap<Integer, ElapsedPart> earlier = new TreeMap<>();

  /**
   * The whole days of earlier weeks. If one has counts, its hours without any are references too.
   */
  private final SortedMap<Integer, Interval> weekdays = new TreeMap<>();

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
    elapsed = elapsed(plan, present.interval(), time);
    // Only exact counts have stored totals, so other metrics read no more than they need.
    boolean readsAll = !plan.metric().hasDistinct() && !plan.metric().hasMorris();
    for (int days = 1; !hasHours && days <= HISTORY_DAYS; days++) {
      ElapsedPart part = elapsed.daysBefore(days);
      boolean wanted =
          days % WEEK_DAYS == 0 || (kind != Window.WINDOW_WEEK && (readsAll || days < WEEK_DAYS));
      if (wanted && isComparable(part)) {
        earlier.put(days, part);
        Interval day =
            time.width()
                .window(WindowLevel.DAY, time.width().start(WindowLevel.DAY, part.startMillis()));
        if (readsAll
            && kind != Window.WINDOW_WEEK
            && days % WEEK_DAYS == 0
            && time.kept().keeps(day)) {
          weekdays.put(days, day);
        }
      }
    }
  }

  /**
   * Frequent users are there from the start of a window, so for them all of it counts as elapsed.
   */
  private static ElapsedPart elapsed(QueryPlan plan, Interval window, Timeline time) {
    if (plan.metric().hasDistinct() || time.nowMillis() >= window.endMillis()) {
      return new ElapsedPart(List.of(window), List.of());
    }
    long now = Math.max(window.startMillis(), time.nowMillis());
    ElapsedPart byHour = ElapsedPart.of(window, WindowLevel.HOUR, now);
    return byHour.daysBefore(WEEK_DAYS).intervals().stream().allMatch(time.kept()::keeps)
        ? byHour
        : ElapsedPart.of(window, window.level(), now);
  }

  private boolean isComparable(ElapsedPart part) {
    // If the clock skipped an hour, another one has taken its place.
    boolean sameHour =
        present.interval().level() != WindowLevel.HOUR
            || time.calendar().hourOfDay(part.startMillis())
                == time.calendar().hourOfDay(elapsed.startMillis());
    return sameHour
        && part.startMillis() >= time.extent().orElseThrow().startMillis()
        && part.intervals().stream().allMatch(time.kept()::keeps);
  }

  /** The scan of the metric's totals in the possible references; empty if there are none. */
  public Optional<TimedScan> totalsScan() {
    if (earlier.isEmpty()) {
      return Optional.empty();
    }
    List<ElapsedPart> parts = List.copyOf(earlier.values());
    ScanPlan.Builder scan =
        Slices.scan(
                plan.scan().getColumns(0).toBuilder().clearFilters().build(),
                parts.stream().map(part -> Slices.period(part.intervals())).toList())
            .addAllExcept(plan.scan().getExceptList());
    weekdays.values().forEach(day -> scan.addSlices(Slices.period(List.of(day))));
    return Optional.of(
        TimedScan.of(scan, present).withScan(scan.build(), parts.get(0).endMillis()));
  }

  /**
   * Chooses the references.
   *
   * @param totals the result of {@link #totalsScan}
   */
  public TrendBaseline baseline(ScanResponse totals) {
    long[] sums = Slices.sums(totals, earlier.size() + weekdays.size());
    List<ElapsedPart> weeks = new ArrayList<>();
    List<ElapsedPart> days = new ArrayList<>();
    ListMultimap<Integer, Long> byWeekday = ArrayListMultimap.create();
    int slice = 0;
    for (Map.Entry<Integer, ElapsedPart> each : earlier.entrySet()) {
      long sum = sums[slice++];
      int distance = each.getKey();
      byWeekday.put(distance % WEEK_DAYS, sum);
      boolean observed =
          sum != 0
              || (weekdays.containsKey(distance)
                  && sums[earlier.size() + weekdays.headMap(distance).size()] != 0);
      if (observed
          && distance % WEEK_DAYS == 0
          && distance <= UsualHistory.DEFAULT_WEEKS * WEEK_DAYS) {
        weeks.add(each.getValue());
      } else if (sum != 0 && distance < WEEK_DAYS && days.size() < UsualHistory.DEFAULT_WEEKS) {
        days.add(each.getValue());
      }
    }
    TrendBaseline.References references;
    if (!weeks.isEmpty()) {
      // Keys move together, which a sample of keys in the same four weeks would understate.
      double noise =
          Usual.noise(
              byWeekday.asMap().values().stream().map(Doubles::toArray).toList(),
              (double) Decimals.unit(plan.metric().getScale()));
      references = new TrendBaseline.References(TrendBaseline.Kind.WEEKS, weeks, noise);
    } else if (!days.isEmpty()) {
      references = new TrendBaseline.References(TrendBaseline.Kind.DAYS, days, Usual.DEFAULT_NOISE);
    } else {
      references =
          new TrendBaseline.References(
              TrendBaseline.Kind.RIGHT_BEFORE,
              List.of(new ElapsedPart(List.of(), rightBefore())),
              Usual.DEFAULT_NOISE);
    }
    return new TrendBaseline(plan, time, present, elapsed, references);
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
