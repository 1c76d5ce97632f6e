package org.tallyring.query.usual;

import org.jspecify.annotations.Nullable;
import org.tallyring.proto.event.Rules;
import org.tallyring.proto.internal.v1.Incident;
import org.tallyring.proto.internal.v1.IncidentCourse;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.query.usual.UsualCounts.Estimate;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Decides when a rule that compares with the usual count fires. {@link IncidentTracker} decides
 * when its incident ends. Replay depends on both. Immutable.
 *
 * <p>A rule for drops of Z standard deviations also fires on a slow decline: on n days in a row,
 * each count is at least Z/4 below the usual, and their mean at least Z/sqrt(n). An hourly rule
 * examines the same hour of each day.
 */
public final class UsualRule {

  /** The days in a row whose scores add up to a slow decline. */
  private static final int MIN_DECLINE_DAYS = 3;

  private static final int MAX_DECLINE_DAYS = 7;

  /** A percentage fires only at this Poisson deviance: 4 standard deviations of chance. */
  private static final double MIN_DEVIANCE = 16;

  /** The windows or spans that are summed while their counts are too small for that. */
  private static final int MAX_POOLED = 8;

  private final ThresholdRule rule;
  private final double unit;
  private final boolean format6;

  /**
   * Reads nothing.
   *
   * @param unit the number of minor units in 1
   * @param format6 whether to decide as before storage format 7
   */
  public UsualRule(ThresholdRule rule, double unit, boolean format6) {
    this.rule = rule;
    this.unit = unit;
    this.format6 = format6;
  }

  ThresholdRule rule() {
    return rule;
  }

  /** Whether incidents end as before storage format 7. */
  public boolean isFormat6() {
    return format6;
  }

  /** The rule's number of standard deviations. */
  double deviations() {
    return rule.hasBelowUsual() ? rule.getBelowUsual() : rule.getAboveUsual();
  }

  /** Selects the history of an hour or a day. */
  public UsualHistory history(Interval window, long fromMillis) {
    UsualHistory history =
        new UsualHistory(
            window, rule.hasWeeks() ? rule.getWeeks() : UsualHistory.DEFAULT_WEEKS, fromMillis);
    return format6 ? history.ofFormat6() : history;
  }

  /** The usual counts without what has happened since some time, unless the rest has expired. */
  UsualCounts usualsBefore(WindowCounts counts, long onsetMillis) {
    return new UsualCounts(
        counts,
        unit,
        window -> {
          UsualHistory all = history(window, counts.historyFromMillis(window));
          return all.before(onsetMillis).isSufficient() ? all.before(onsetMillis) : all;
        });
  }

  /** Whether a count is beyond the rule's bound, whatever its {@code limit}. */
  public boolean isUnusual(double count, Usual usual) {
    if (Rules.isPercent(rule)) {
      return isBeyondPercent(count, usual.mean()) && exceedsChance(count, usual.mean(), usual);
    }
    return (Rules.isDrop(rule) ? -usual.score(count) : usual.score(count)) >= deviations();
  }

  private boolean isBeyondPercent(double count, double expected) {
    return rule.hasBelowPercent()
        ? 100 * count < rule.getBelowPercent() * expected
        : 100 * count >= rule.getAbovePercent() * expected;
  }

  private static boolean exceedsChance(double count, double expected, Usual usual) {
    double events = Math.max(0, count) / usual.unit();
    // A few weeks without an event do not show that there is never one.
    double mean = Math.max(0.5, expected / usual.unit());
    double log = events == 0 ? 0 : events * StrictMath.log(events / mean);
    return 2 * (log - events + mean) >= MIN_DEVIANCE;
  }

  /**
   * The incident, without a key, that a window or span begins; null if it does not fire.
   *
   * @param recoveredMillis the end of the previous incident, whose days are no new decline
   */
  public @Nullable Incident begin(WindowCounts counts, Interval window, long recoveredMillis) {
    UsualCounts usuals = usualsBefore(counts, Long.MAX_VALUE);
    Estimate estimate = usuals.of(window);
    if (estimate == null) {
      return null;
    }
    long count = counts.count(window);
    Interval onset;
    if (!Rules.isDrop(rule)) {
      Usual highest = estimate.usual().withExpected(estimate.high());
      boolean fires =
          count >= rule.getLimit()
              && isUnusual((double) count, highest)
              && isUnusual((double) count, usuals.withEventSize(highest, window));
      onset = fires ? window : null;
    } else if (estimate.usual().expected() < rule.getLimit()) {
      onset = null;
    } else {
      onset =
          rule.hasBelowPercent()
              ? belowPercentSince(counts, usuals, window, estimate)
              : belowUsualSince(counts, window, estimate, recoveredMillis);
    }
    return onset == null
        ? null
        : incident(window, onset.startMillis(), count, estimate.usual().expected()).build();
  }

  /** An incident without a key, as it begins. */
  public static Incident.Builder incident(
      Interval window, long onsetMillis, long count, long usualCount) {
    return Incident.newBuilder()
        .setStartMillis(window.startMillis())
        .setEndMillis(window.endMillis())
        .setCount(count)
        .setUsualCount(usualCount)
        .setCourse(IncidentCourse.newBuilder().setOnsetMillis(onsetMillis));
  }

  /** The start of a drop: this window, or the first of the days on which its time was low. */
  private @Nullable Interval belowUsualSince(
      WindowCounts counts, Interval window, Estimate estimate, long recoveredMillis) {
    double atMost = counts.atMost(window);
    if (Double.isInfinite(atMost)) {
      return null;
    }
    Interval onset = isUnusual(atMost, estimate.usual()) ? window : null;
    if (format6 || atMost >= estimate.usual().mean()) {
      return onset;
    }
    // The days must not be learned from, while they are examined.
    UsualCounts usuals =
        usualsBefore(counts, window.daysBefore(MAX_DECLINE_DAYS - 1).startMillis());
    double sum = 0;
    for (int days = 1; days <= MAX_DECLINE_DAYS; days++) {
      Interval earlier = window.daysBefore(days - 1);
      Estimate then = earlier.startMillis() < recoveredMillis ? null : usuals.of(earlier);
      if (then == null || Double.isInfinite(counts.atMost(earlier))) {
        break;
      }
      double score = -then.usual().score(counts.atMost(earlier));
      if (score < deviations() / 4) {
        break;
      }
      sum += Math.min(score, deviations());
      if (days >= MIN_DECLINE_DAYS && sum >= deviations() * Math.sqrt(days)) {
        onset = earlier;
      }
    }
    return onset;
  }

  /** The first of the low windows in a row that it takes to rule out chance. */
  private @Nullable Interval belowPercentSince(
      WindowCounts counts, UsualCounts usuals, Interval window, Estimate latest) {
    if (!isBeyondPercent(counts.atMost(window), latest.low())) {
      return null;
    }
    Usual usual = usuals.withEventSize(latest.usual(), window);
    double count = 0;
    double expected = 0;
    Interval next = window;
    for (int i = 0; i < MAX_POOLED && counts.retains(next); i++, next = next.before()) {
      Estimate estimate = usuals.of(next);
      double atMost = counts.atMost(next);
      if (estimate == null || (atMost > 0 && !isBeyondPercent(atMost, estimate.usual().mean()))) {
        break;
      }
      count += atMost;
      // Spans together can cover whole hours, whose counts are more certain than their parts.
      Estimate together =
          window.level() == WindowLevel.MINUTE
              ? usuals.of(
                  new Interval(
                      window.level(), window.width(), next.startMillis(), window.endMillis()))
              : null;
      expected = together == null ? expected + estimate.low() : together.low();
      if (isUnusual(count, usual.withExpected(expected))) {
        return next;
      }
    }
    return null;
  }
}
