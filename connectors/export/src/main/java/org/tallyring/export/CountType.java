package org.tallyring.export;

/**
 * The type of the Parquet column {@code count}: INT64 if the scale is 0, otherwise DECIMAL.
 *
 * @param integerDigits the digits before the decimal point
 * @param scale the digits after it
 */
record CountType(int integerDigits, int scale) {

  private static final int DIGITS_OF_LONG = 19;

  /** The narrowest type that holds every count of a metric with this scale. */
  static CountType of(int scale) {
    return new CountType(DIGITS_OF_LONG - scale, scale);
  }

  /** The narrowest type that holds every value of both types. */
  CountType union(CountType other) {
    return new CountType(
        Math.max(integerDigits, other.integerDigits), Math.max(scale, other.scale));
  }

  int precision() {
    return integerDigits + scale;
  }
}
