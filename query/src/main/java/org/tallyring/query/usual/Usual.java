package org.tallyring.query.usual;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.DoubleStream;

/*
 * A count varies for two reasons: chance, which is about its square root, and causes that affect
 * many events at once, which are a fraction of it. That fraction is the noise. On a logarithmic scale
 * the two variances add, and halving is as unusual as doubling.
 *
 * Rules evaluate this during replay, so a change of any result needs a new storage format. StrictMath
 * gives every server the same bits. docs/reference/accuracy.md compares the alternatives.
 */
/**
 * The expected count of a period and its spread, learned from equal periods of the past. Counts are
 * in minor units, and negative ones are taken as 0. Immutable.
 */
public final class Usual {

  /** A count is unusual from this absolute score on. */
  public static final double UNUSUAL = 3;

  /** The noise that is assumed without evidence. */
  public static final double DEFAULT_NOISE = 0.35;

  /** Keeps a change of a few percent from being unusual, however steady the past was. */
  public static final double MIN_NOISE = 0.03;

  /** Anscombe's constant, which stabilizes the variance of small Poisson counts. */
  private static final double SMOOTHING = 3.0 / 8.0;

  /** The noise is such that this share of earlier counts scores within {@link #TYPICAL_SCORE}. */
  private static final double TYPICAL_SHARE = 0.9;

  /** Less than the 1.64 of a normal distribution, because real traffic has heavier tails. */
  private static final double TYPICAL_SCORE = 1.25;

  /** From this many references on, their own spread counts even if one is an outlier. */
  private static final int OWN_SPREAD_REFERENCES = 4;

  /** Fewer steps from or to 0 may be incidents. */
  private static final int MIN_STEPS = 3;

  private static final double EVENTS_PER_STEP = 1.5;
  private static final int BISECTIONS = 50;

  private final double expected;
  private final double noise;
  private final int references;
  private final double unit;

  private Usual(double expected, double noise, int references, double unit) {
    this.expected = expected;
    this.noise = noise;
    this.references = references;
    this.unit = unit;
  }

  /**
   * The median of some reference counts, so that one outlier does not hide the next.
   *
   * @param noise see {@link #noise}; it is raised if the references themselves vary more
   * @param unit the number of minor units in 1
   */
  public static Usual of(double[] references, double noise, double unit) {
    double[] sorted = sorted(references);
    int first = (sorted.length - OWN_SPREAD_REFERENCES) / 2;
    double own =
        sorted.length < OWN_SPREAD_REFERENCES
            ? 0
            : Math.min(
                noiseFor(sorted[first + 2] / unit, sorted[first] / unit, TYPICAL_SCORE),
                noiseFor(sorted[first + 3] / unit, sorted[first + 1] / unit, TYPICAL_SCORE));
    return new Usual(Math.max(0, median(sorted)), Math.max(noise, own), sorted.length, unit);
  }

  /**
   * Learns from series of counts that are a week apart, latest first. NaN is an omitted count.
   *
   * @param series the first has the references, and starts a week before the period
   * @param weeks how many of those to use
   * @param omitsIncidents false for storage format 6
   */
  static Usual learn(List<double[]> series, int weeks, double unit, boolean omitsIncidents) {
    double growth = weeklyGrowth(series);
    List<double[]> level = new ArrayList<>();
    for (double[] counts : series) {
      double[] scaled = new double[counts.length];
      double factor = 1;
      for (int i = 0; i < counts.length; i++) {
        factor *= growth;
        scaled[i] = counts[i] * factor;
      }
      level.add(scaled);
    }
    LastingDeviations deviations =
        omitsIncidents ? LastingDeviations.in(level, unit) : LastingDeviations.none(level);
    double noise = noise(deviations.remainder(), unit);
    double event = Math.max(unit, eventSize(LastingDeviations.none(level).remainder(), noise));
    if (event > unit) {
      // What looked like incidents were single events.
      deviations = LastingDeviations.none(level);
      noise = noise(deviations.remainder(), event);
    }
    return of(deviations.references(weeks), noise, event);
  }

  /**
   * The amount of one event if a series is too sparse for 0 to be unusual, as with the revenue of a
   * few orders an hour; otherwise 0. Outages of a steady series must not pass for that.
   */
  private static double eventSize(List<double[]> series, double noise) {
    DoubleStream.Builder found = DoubleStream.builder();
    BitSet weeks = new BitSet();
    int regular = 0;
    for (double[] counts : series) {
      double median = counts.length == 0 ? 0 : median(sorted(counts));
      for (int week = 0; week < counts.length; week++) {
        if ((counts[week] > 0) != (median > 0)) {
          found.add(Math.max(counts[week], median));
          weeks.set(week);
        } else if (median > 0) {
          regular++;
        }
      }
    }
    double[] steps = found.build().sorted().toArray();
    boolean sparse =
        steps.length >= Math.max(MIN_STEPS, regular)
            || (weeks.cardinality() >= MIN_STEPS && noise >= DEFAULT_NOISE);
    return sparse ? median(steps) / EVENTS_PER_STEP : 0;
  }

  /**
   * The median ratio of consecutive weeks if more of them agree in direction than by chance;
   * otherwise 1.
   */
  private static double weeklyGrowth(List<double[]> series) {
    DoubleStream.Builder found = DoubleStream.builder();
    for (double[] counts : series) {
      for (int i = 1; i < counts.length; i++) {
        if (counts[i - 1] > 0 && counts[i] > 0) {
          found.add(counts[i - 1] / counts[i]);
        }
      }
    }
    double[] ratios = found.build().sorted().toArray();
    int signs = Arrays.stream(ratios).mapToInt(ratio -> Double.compare(ratio, 1)).sum();
    // With three weeks, one step between them would pass for growth.
    boolean steady =
        Arrays.stream(series.get(0)).filter(Double::isFinite).count() > 3
            && Math.abs(signs) > UNUSUAL * Math.sqrt(ratios.length);
    return steady ? median(ratios) : 1;
  }

  /**
   * The relative standard deviation beyond chance. Each count is compared with the others of its
   * series, and few counts pull the result towards {@link #DEFAULT_NOISE}.
   *
   * @param series each has counts that should be alike, such as one key's in several weeks
   */
  public static double noise(List<double[]> series, double unit) {
    DoubleStream.Builder found = DoubleStream.builder();
    for (double[] counts : series) {
      double[] sorted = sorted(counts);
      int others = sorted.length - 1;
      // A series that is mostly 0 has no relative spread.
      for (int i = 0; others > 0 && median(sorted) > 0 && i <= others; i++) {
        int low = (others - 1) / 2;
        int high = others / 2;
        double ofOthers =
            (sorted[low < i ? low : low + 1] + sorted[high < i ? high : high + 1]) / 2;
        // A count of 0 may be an outage, which must not hide the next one.
        if (sorted[i] > 0 && ofOthers > 0) {
          found.add(noiseFor(sorted[i] / unit, ofOthers / unit, TYPICAL_SCORE * widening(others)));
        }
      }
    }
    double[] noises = found.build().sorted().toArray();
    double typical = noises.length == 0 ? 0 : noises[(int) (TYPICAL_SHARE * noises.length)];
    return Math.max(
        MIN_NOISE,
        Math.sqrt(
            (noises.length * typical * typical + DEFAULT_NOISE * DEFAULT_NOISE)
                / (noises.length + 1)));
  }

  /** The noise at which two counts are a number of standard deviations apart. */
  private static double noiseFor(double count, double other, double deviations) {
    double roots = rootDistance(count, other);
    return Math.abs(roots) <= deviations
        ? 0
        : Math.abs(logDistance(count, other))
            * Math.sqrt(1 / (deviations * deviations) - 1 / (roots * roots));
  }

  /** The distance in standard deviations if there were only chance. */
  private static double rootDistance(double count, double other) {
    return 2 * (Math.sqrt(smoothed(count)) - Math.sqrt(smoothed(other)));
  }

  static double logDistance(double count, double other) {
    return StrictMath.log(smoothed(count) / smoothed(other));
  }

  private static double smoothed(double count) {
    return Math.max(0, count) + SMOOTHING;
  }

  /**
   * How much the error of a median widens the spread. From 3 counts on it exceeds that of a mean.
   */
  private static double widening(int counts) {
    return Math.sqrt(1 + (counts < 3 ? 1 : 1.25) / counts);
  }

  static double[] sorted(double[] counts) {
    double[] sorted = counts.clone();
    Arrays.sort(sorted);
    return sorted;
  }

  static double median(double[] sorted) {
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  /** The same for a count whose events have at least this size, because they are sampled. */
  public Usual withEventSize(double size) {
    return size > unit ? new Usual(expected, noise, references, size) : this;
  }

  /** The same spread around another expected count. */
  Usual withExpected(double count) {
    return new Usual(count, noise, references, unit);
  }

  /** The expected count. */
  double mean() {
    return expected;
  }

  /** The relative standard deviation beyond chance. */
  double relativeSpread() {
    return noise;
  }

  /** The size of one event. */
  double unit() {
    return unit;
  }

  /** The expected count, rounded. */
  public long expected() {
    return Math.round(expected);
  }

  /** The standard deviations by which a count exceeds the expected one; negative for a drop. */
  public double score(double count) {
    double roots = rootDistance(count / unit, expected / unit);
    if (roots == 0) {
      return 0;
    }
    double relative = noise / logDistance(count / unit, expected / unit);
    return Math.signum(roots)
        / Math.sqrt(1 / (roots * roots) + relative * relative)
        / widening(references);
  }

  /** The lowest count that is not unusual. */
  public long low() {
    return score(0) > -UNUSUAL ? 0 : (long) Math.ceil(countAt(-UNUSUAL, 0, expected));
  }

  /** The highest count that is not unusual. */
  public long high() {
    double above = expected + unit;
    while (score(above) < UNUSUAL && above < 0x1p63) {
      above *= 2;
    }
    return (long) countAt(UNUSUAL, expected, above);
  }

  private double countAt(double score, double from, double to) {
    double low = from;
    double high = to;
    for (int i = 0; i < BISECTIONS && Math.floor(low) < Math.floor(high); i++) {
      double middle = (low + high) / 2;
      if (score(middle) < score) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return (low + high) / 2;
  }
}
