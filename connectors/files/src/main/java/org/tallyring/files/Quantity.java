package org.tallyring.files;

import java.math.BigDecimal;
import java.text.Normalizer;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Decimals;

/**
 * Parses numbers in common notations: {@code 3}, {@code 3.0}, {@code 4E+00}, {@code 1 250}, {@code
 * 1'250}, {@code 1,250,000}. It rejects {@code 1,250} and {@code 1.250}, whose separator may be a
 * grouping or a decimal one. The exception is {@code 1.250} for a metric with a scale of 3 or more.
 */
final class Quantity {

  private static final int DIGITS_PER_GROUP = 3;

  /** A long has 19 digits. This leaves room for separators and zeros. */
  private static final int MAX_LENGTH = 60;

  private static final int MAX_EXPONENT_DIGITS = 2;

  private static final Pattern AMBIGUOUS = Pattern.compile("[+-]?[1-9]\\d{0,2}[.,]\\d{3}");
  private static final Pattern SPACED =
      Pattern.compile("[+-]?\\d{1,3}([ '\\u2019])\\d{3}(\\1\\d{3})*([.,]\\d+)?");
  private static final Pattern COMMAS =
      Pattern.compile("[+-]?\\d{1,3}(,\\d{3}(,\\d{3})+(\\.\\d+)?|,\\d{3}\\.\\d+)");
  private static final Pattern POINTS =
      Pattern.compile("[+-]?\\d{1,3}(\\.\\d{3}(\\.\\d{3})+(,\\d+)?|\\.\\d{3},\\d+)");
  private static final Pattern PLAIN =
      Pattern.compile("[+-]?\\d+([.,]\\d*)?([eE][+-]?\\d{1," + MAX_EXPONENT_DIGITS + "})?");

  private Quantity() {}

  /** Returns the number in minor units; empty if it is invalid or would be rounded. */
  static OptionalLong parse(String text, int scale) {
    String number = text.strip();
    if (scale == 0 && isShortInteger(number)) {
      return OptionalLong.of(Long.parseLong(number));
    }
    BigDecimal value = number(number, scale);
    try {
      return value == null
          ? OptionalLong.empty()
          : OptionalLong.of(value.scaleByPowerOfTen(scale).longValueExact());
    } catch (ArithmeticException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * The scale that a number is written with. It is 0 for an integer, and for a value that no scale
   * can store.
   */
  static int scale(String text) {
    BigDecimal value = isShortInteger(text) ? null : number(text.strip(), 0);
    int needed = value == null ? 0 : value.stripTrailingZeros().scale();
    return value == null || needed <= 0 || needed > Decimals.MAX_SCALE
        ? 0
        : Math.min(value.scale(), Decimals.MAX_SCALE);
  }

  private static @Nullable BigDecimal number(String text, int scale) {
    String number = text.length() > MAX_LENGTH ? "" : normalized(text);
    return isAmbiguous(number, scale) ? null : decimal(number);
  }

  private static boolean isAmbiguous(String number, int scale) {
    return AMBIGUOUS.matcher(number).matches()
        && (scale < DIGITS_PER_GROUP || number.contains(","));
  }

  /** Explains why {@link #parse} rejected a string. */
  static String violation(String text, int scale) {
    String number = text.length() > MAX_LENGTH ? "" : normalized(text.strip());
    if (isAmbiguous(number, scale)) {
      BigDecimal asDecimal = new BigDecimal(number.replace(',', '.')).stripTrailingZeros();
      return "delta: "
          + text
          + " (expected: an unambiguous number; this can be "
          + number.replaceAll("[.,]", "")
          + " or "
          + asDecimal.toPlainString()
          + ")";
    }
    return "delta: "
        + (TextNormalizer.isBlank(text) ? "empty" : text)
        + " (expected: "
        + Decimals.rule(scale)
        + (scale(text) > scale ? "; it needs a metric created with --scale " + scale(text) : "")
        + ")";
  }

  private static @Nullable BigDecimal decimal(String number) {

    String digits;
    if (PLAIN.matcher(number).matches()) {
      digits = number.replace(',', '.');
    } else if (SPACED.matcher(number).matches()) {
      digits = number.replaceAll("[ '\\u2019]", "").replace(',', '.');
    } else if (COMMAS.matcher(number).matches()) {
      digits = number.replace(",", "");
    } else if (POINTS.matcher(number).matches()) {
      digits = number.replace(".", "").replace(',', '.');
    } else {
      return null;
    }
    return new BigDecimal(digits);
  }

  private static boolean isShortInteger(String number) {
    int from = number.startsWith("-") ? 1 : 0;
    if (number.length() == from || number.length() > 18) {
      return false;
    }
    for (int i = from; i < number.length(); i++) {
      if (number.charAt(i) < '0' || number.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }

  /** Strips quotes, and normalizes Unicode variants of digits, spaces and signs. */
  private static String normalized(String text) {
    String normalized =
        Normalizer.normalize(text, Normalizer.Form.NFKC).replace('\u2212', '-').strip();
    boolean quoted =
        normalized.length() > 2 && normalized.startsWith("\"") && normalized.endsWith("\"");
    return quoted ? normalized.substring(1, normalized.length() - 1).strip() : normalized;
  }
}
