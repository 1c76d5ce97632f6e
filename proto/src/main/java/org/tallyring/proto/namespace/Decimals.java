package org.tallyring.proto.namespace;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Optional;
import java.util.OptionalLong;
import org.tallyring.proto.v1.Amount;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.Rounding;

/**
 * Converts between the minor units that a metric stores and the decimal numbers that people read
 * and write. With a scale of 2, 1999 minor units are 19.99. Only a metric that has a rounding mode
 * rounds.
 */
public final class Decimals {

  /** The highest scale. Scores are in millionths, so they can show every count. */
  public static final int MAX_SCALE = 6;

  /** Bounds the work that one number can cause. */
  private static final int MAX_DIGITS = 40;

  /** A product of several numbers has more digits than any of them. */
  private static final int MAX_COMPUTED_DIGITS = 1_000;

  private static final long[] UNITS = {1, 10, 100, 1_000, 10_000, 100_000, 1_000_000};

  private Decimals() {}

  /**
   * A count for display: a {@code Long} with scale 0, otherwise a {@code BigDecimal} of that scale.
   */
  public static Number of(long minorUnits, int scale) {
    if (scale == 0) {
      return minorUnits;
    }
    return BigDecimal.valueOf(minorUnits, scale);
  }

  /** Parses a number such as 3, 19.99 or 1e3; empty if it is malformed. */
  public static Optional<BigDecimal> parse(String text) {
    try {
      return Optional.of(text)
          .filter(number -> number.length() <= MAX_DIGITS)
          .map(BigDecimal::new)
          .filter(number -> Math.abs((long) number.scale()) <= MAX_DIGITS);
    } catch (NumberFormatException malformed) {
      return Optional.empty();
    }
  }

  /** A number in minor units; empty if it is malformed, would be rounded, or exceeds 64 bits. */
  public static OptionalLong minorUnits(String text, int scale) {
    try {
      return parse(text).stream()
          .mapToLong(number -> number.scaleByPowerOfTen(scale).longValueExact())
          .findFirst();
    } catch (ArithmeticException inexact) {
      return OptionalLong.empty();
    }
  }

  /**
   * An amount of a metric in minor units; empty if it exceeds 64 bits, or has too many digits for a
   * metric that does not round.
   */
  public static OptionalLong minorUnits(BigDecimal amount, MetricDefinition metric) {
    RoundingMode mode =
        switch (metric.getRound()) {
          case ROUNDING_HALF_EVEN -> RoundingMode.HALF_EVEN;
          case ROUNDING_HALF_UP -> RoundingMode.HALF_UP;
          case ROUNDING_UNSPECIFIED, UNRECOGNIZED -> RoundingMode.UNNECESSARY;
        };
    try {
      return Math.abs((long) amount.scale()) > MAX_COMPUTED_DIGITS
          ? OptionalLong.empty()
          : OptionalLong.of(
              amount.setScale(metric.getScale(), mode).unscaledValue().longValueExact());
    } catch (ArithmeticException inexact) {
      return OptionalLong.empty();
    }
  }

  /** Identifies how amounts of a metric are converted; see {@code RecordBatch.conversions}. */
  public static int conversion(MetricDefinition metric) {
    return 1
        + metric.getScale()
        + 8 * metric.getRoundValue()
        + 32 * Values.rule(metric).getNumber();
  }

  /** A number as a message, for a request with {@code major_units}. */
  public static Amount amount(BigDecimal number) {
    OptionalLong integer = minorUnits(number.toString(), 0);
    return integer.isPresent()
        ? Amount.newBuilder().setInteger(integer.getAsLong()).build()
        : Amount.newBuilder().setDecimal(number.toString()).build();
  }

  /** Sets the delta of an increment for a request with {@code major_units}. */
  public static Increment.Builder setDelta(Increment.Builder increment, BigDecimal delta) {
    OptionalLong integer = minorUnits(delta.toString(), 0);
    return integer.isPresent()
        ? increment.setDelta(integer.getAsLong())
        : increment.setDelta(0).setDecimalDelta(delta.toPlainString());
  }

  /** The currency sign in a string that was meant as a number, for error messages. */
  public static Optional<String> currencySign(String text) {
    return text.codePoints()
        .filter(each -> Character.getType(each) == Character.CURRENCY_SYMBOL)
        .mapToObj(Character::toString)
        .findFirst();
  }

  /** The number of minor units in 1. */
  public static long unit(int scale) {
    return UNITS[scale];
  }

  /** Describes what {@link #minorUnits} accepts, for error messages. */
  public static String rule(int scale) {
    return scale == 0
        ? "a 64-bit integer"
        : "a number with at most "
            + scale
            + (scale == 1 ? " digit" : " digits")
            + " after the point, within 64 bits";
  }

  /** Describes the amounts that a metric accepts, for error messages. */
  public static String rule(MetricDefinition metric) {
    return metric.getRound() == Rounding.ROUNDING_UNSPECIFIED
        ? rule(metric.getScale())
            + ", because "
            + metric.getName()
            + " has scale "
            + metric.getScale()
        : "a number within 64 bits";
  }
}
