package org.tallyring.files;

import java.math.BigDecimal;
import java.text.Normalizer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Whole numbers as people and programs write them: {@code 3}, {@code 3.0}, {@code 4E+00}, {@code 1
 * 250}, {@code 1'250}, {@code 1,250,000}. Of {@code 1,250} nobody can say whether it is more than a
 * thousand or little more than one, so it is none.
 */
final class Quantity {

  private static final String RULE = "a whole number other than 0";

  /** Numbers of 64 bits have 19 digits; this leaves room for signs between them and for zeros. */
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

  /** The number, or 0 if the text is none, or one that cannot be added. */
  static long parse(String text) {
    String number = text.strip();
    if (isShortWhole(number)) {
      return Long.parseLong(number);
    }
    if (number.length() > MAX_LENGTH) {
      return 0;
    }
    BigDecimal value = decimal(plain(number));
    try {
      return value == null ? 0 : value.longValueExact();
    } catch (ArithmeticException e) {
      return 0;
    }
  }

  /** What is wrong with a text that {@link #parse} did not read. */
  static String violation(String text) {
    String number = text.length() > MAX_LENGTH ? "" : plain(text.strip());
    if (AMBIGUOUS.matcher(number).matches()) {
      BigDecimal small = new BigDecimal(number.replace(',', '.')).stripTrailingZeros();
      return "delta: "
          + text
          + " (expected: a whole number with one meaning; this is "
          + number.replaceAll("[.,]", "")
          + " or "
          + small.toPlainString()
          + ")";
    }
    return "delta: "
        + (TextNormalizer.isBlank(text) ? "empty" : text)
        + " (expected: "
        + RULE
        + ")";
  }

  private static @Nullable BigDecimal decimal(String number) {
    if (AMBIGUOUS.matcher(number).matches()) {
      return null;
    }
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

  private static boolean isShortWhole(String number) {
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

  /** Without quotes, and with usual digits, blanks and signs in place of their variants. */
  private static String plain(String text) {
    String plain = Normalizer.normalize(text, Normalizer.Form.NFKC).replace('\u2212', '-').strip();
    boolean quoted = plain.length() > 2 && plain.startsWith("\"") && plain.endsWith("\"");
    return quoted ? plain.substring(1, plain.length() - 1).strip() : plain;
  }
}
