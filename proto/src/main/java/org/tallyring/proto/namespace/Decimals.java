package org.tallyring.proto.namespace;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.OptionalLong;
import org.tallyring.proto.v1.Increment;

/**
 * Converts between the minor units that a metric stores and the decimal numbers that people read
 * and write. With a scale of 2, 1999 minor units are 19.99. No conversion rounds.
 */
public final class Decimals {

  /** The highest scale. Scores are in millionths, so they can show every count. */
  public static final int MAX_SCALE = 6;

  /** Bounds the work that one number can cause. */
  private static final int MAX_DIGITS = 40;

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

  /** Sets the delta of an increment for a request with {@code major_units}. */
  public static Increment.Builder setDelta(Increment.Builder increment, BigDecimal delta) {
    OptionalLong integer = minorUnits(delta.toString(), 0);
    return integer.isPresent()
        ? increment.setDelta(integer.getAsLong())
        : increment.setDelta(0).setDecimalDelta(delta.toPlainString());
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
}
