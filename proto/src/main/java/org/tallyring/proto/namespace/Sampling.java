package org.tallyring.proto.namespace;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.OptionalLong;
import java.util.function.IntToLongFunction;

/**
 * The arithmetic of sampled metrics. An event with weight w and delta d adds w·d to its count, and
 * w(w−1)·d² to the variance of that count (Horvitz and Thompson, 1952).
 *
 * <p>A variance can need 126 bits. It is stored as digits in base 2^24, each summed without carry
 * in a hidden metric of its own, so it has the buckets, labels and history files of any count. A
 * digit that was never used costs nothing, and a sum holds 2^39 events. Part of the storage format.
 */
public final class Sampling {

  /** The number of digits of a variance. */
  public static final int DIGITS = 6;

  /** The rule for weights, for error messages. */
  public static final String WEIGHT_RULE = "1 to 1000000000: 1 divided by the sample rate";

  /** The rule of {@link #weighted}, for error messages. */
  public static final String PRODUCT_RULE =
      "a product with the delta that fits 64 bits, and the metric's scale within 0.1%; fractional weights need a metric with scale 3";

  private static final double MAX_WEIGHT = 1e9;
  private static final double MAX_ROUNDING = 0.001;
  private static final int DIGIT_BITS = 24;

  /** No name of a metric contains it. */
  private static final char SEPARATOR = '#';

  private Sampling() {}

  public static boolean isWeight(double weight) {
    return weight >= 1 && weight <= MAX_WEIGHT;
  }

  /**
   * A delta times a valid weight; empty if that overflows, or rounding it would bias the counts.
   */
  public static OptionalLong weighted(long delta, double weight) {
    BigDecimal exact = BigDecimal.valueOf(delta).multiply(BigDecimal.valueOf(weight));
    BigDecimal rounded = exact.setScale(0, RoundingMode.HALF_EVEN);
    return rounded.toBigInteger().bitLength() < Long.SIZE
            && exact.subtract(rounded).abs().doubleValue()
                <= MAX_ROUNDING * exact.abs().doubleValue()
        ? OptionalLong.of(rounded.longValue())
        : OptionalLong.empty();
  }

  /** The inverse of {@link #weighted}. */
  public static long unweighted(long amount, double weight) {
    return weight == 1
        ? amount
        : BigDecimal.valueOf(amount)
            .divide(BigDecimal.valueOf(weight), 0, RoundingMode.HALF_EVEN)
            .longValue();
  }

  /** The variance that an event adds, given its weighted delta. */
  public static double varianceOf(long amount, double weight) {
    return Math.rint((double) amount * (amount - amount / weight));
  }

  /** A digit of an event's variance. All but the two leading ones are 0. */
  public static long digit(double variance, int index) {
    double shifted = Math.scalb(variance, -DIGIT_BITS * index);
    return Math.getExponent(shifted) >= 2 * DIGIT_BITS
        ? 0
        : (long) shifted & ((1L << DIGIT_BITS) - 1);
  }

  /** A variance, given the sum of each digit. */
  public static double variance(IntToLongFunction digits) {
    double variance = 0;
    for (int index = 0; index < DIGITS; index++) {
      variance += Math.scalb((double) digits.applyAsLong(index), DIGIT_BITS * index);
    }
    return Math.max(0, variance);
  }

  /**
   * How much larger one event is in effect: a count varies by chance as if it had fewer, larger
   * ones.
   */
  public static double addedEventSize(double variance, double count) {
    return count > 0 ? variance / count : 0;
  }

  /** The hidden metric that sums one digit of a metric's variance. */
  public static String digitMetric(String metric, int index) {
    return metric + SEPARATOR + index;
  }

  public static boolean isDigitMetric(String metric) {
    return metric.indexOf(SEPARATOR) >= 0;
  }

  /** The metric that a hidden one belongs to; any other metric itself. */
  public static String ownerOf(String metric) {
    return isDigitMetric(metric) ? metric.substring(0, metric.indexOf(SEPARATOR)) : metric;
  }

  /** A standard error in major units, with two more decimals than the counts. */
  public static BigDecimal inMajorUnits(double error, int scale) {
    return BigDecimal.valueOf(error).setScale(2, RoundingMode.HALF_EVEN).movePointLeft(scale);
  }
}
