package org.tallyring.query.usual;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * The earlier windows from which the usual count of an hour or a day is learned. The references are
 * the same local time and weekday in earlier weeks. A sample of other times shows the spread; it is
 * small, because a rule reads it on the range's writer. Immutable.
 */
public final class UsualHistory {

  /** The number of reference weeks, unless a rule sets it. */
  public static final int DEFAULT_WEEKS = 4;

  /** With fewer references, there is no usual count. */
  public static final int MIN_WEEKS = 2;

  private static final int WEEK_DAYS = 7;

  /** Every seventh hour of a week covers each hour of the day once, and every weekday. */
  private static final int HOUR_STRIDE = 7;

  /** The weeks of the sample. Those of hours fit their default retention. */
  private static final int HOUR_WEEKS = 5;

  private static final int DAY_WEEKS = 8;

  private final Interval window;
  private final int weeks;
  private final long fromMillis;
  private final long untilMillis;
  private final boolean omitsIncidents;

  /**
   * Selects the history of a window.
   *
   * @param fromMillis the time from which the metric was observed, and its windows are retained
   */
  public UsualHistory(Interval window, int weeks, long fromMillis) {
    this(window, weeks, fromMillis, Long.MAX_VALUE, /* omitsIncidents= */ true);
  }

  private UsualHistory(
      Interval window, int weeks, long fromMillis, long untilMillis, boolean omitsIncidents) {
    this.window = window;
    this.weeks = weeks;
    this.fromMillis = fromMillis;
    this.untilMillis = untilMillis;
    this.omitsIncidents = omitsIncidents;
  }

  /** The history before the onset of an incident. Older weeks replace those since. */
  UsualHistory before(long onsetMillis) {
    return new UsualHistory(window, weeks, fromMillis, onsetMillis, omitsIncidents);
  }

  /** The model of storage format 6, which learns from incidents too. */
  UsualHistory ofFormat6() {
    return new UsualHistory(window, weeks, fromMillis, untilMillis, /* omitsIncidents= */ false);
  }

  /** Whether there are enough references. One is enough to follow an incident. */
  public boolean isSufficient() {
    return untilMillis == Long.MAX_VALUE
        ? window.daysBefore(MIN_WEEKS * WEEK_DAYS).startMillis() >= fromMillis
        : !references().isEmpty();
  }

  /** The references, latest first. */
  public List<Interval> references() {
    return weekly(window, 1, weeks).stream().filter(this::isLearned).toList();
  }

  /** Every window that {@link #usual} reads. */
  public List<Interval> windows() {
    return series().stream().flatMap(List::stream).filter(this::isLearned).distinct().toList();
  }

  /** The end of the latest of those windows. */
  public long endMillis() {
    return strideBefore(window).endMillis();
  }

  /**
   * The usual count, if the history {@linkplain #isSufficient is sufficient}.
   *
   * @param unit the number of minor units in 1
   */
  public Usual usual(ToLongFunction<Interval> counts, double unit) {
    return Usual.learn(
        series().stream()
            .map(each ->
                each.stream()
                    .mapToDouble(
                        one -> isLearned(one) ? (double) counts.applyAsLong(one) : Double.NaN)
                    .toArray())
            .toList(),
        weeks,
        unit,
        omitsIncidents);
  }

  /** As above, for counts with a sampling variance. Only that of the references is read. */
  public Usual usual(
      ToLongFunction<Interval> counts, ToDoubleFunction<Interval> variances, double unit) {
    double variance = 0;
    double count = 0;
    for (Interval reference : references()) {
      variance += variances.applyAsDouble(reference);
      count += (double) counts.applyAsLong(reference);
    }
    return usual(counts, unit + Sampling.addedEventSize(variance, count));
  }

  private List<List<Interval>> series() {
    int length = window.level() == WindowLevel.HOUR ? HOUR_WEEKS : DAY_WEEKS;
    List<List<Interval>> series = new ArrayList<>();
    series.add(weekly(window, 1, Math.max(weeks, length)));
    long weekAgo = window.daysBefore(WEEK_DAYS).startMillis();
    for (Interval other = strideBefore(window);
        other.startMillis() > weekAgo;
        other = strideBefore(other)) {
      series.add(weekly(other, 0, length));
    }
    return series;
  }

  private static Interval strideBefore(Interval later) {
    return later.level() == WindowLevel.HOUR
        ? later.bucket(
            later.width().start(WindowLevel.HOUR, later.startMillis() - HOUR_STRIDE * 3_600_000L))
        : later.before();
  }

  private boolean isLearned(Interval earlier) {
    return earlier.endMillis() <= untilMillis;
  }

  /** The same time in earlier weeks, until some number of them precede the onset. */
  private List<Interval> weekly(Interval latest, int firstWeek, int count) {
    List<Interval> found = new ArrayList<>();
    for (int week = firstWeek, learned = 0; learned < count; week++) {
      Interval earlier = latest.daysBefore(week * WEEK_DAYS);
      if (earlier.startMillis() < fromMillis) {
        break;
      }
      found.add(earlier);
      learned += isLearned(earlier) ? 1 : 0;
    }
    return found;
  }
}
