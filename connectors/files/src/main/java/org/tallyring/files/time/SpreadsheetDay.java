package org.tallyring.files.time;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;

/**
 * Times as spreadsheets keep them: days since the end of 1899, with the time of day as a fraction.
 * They come into a text file when a cell is not formatted as a date.
 */
final class SpreadsheetDay {

  /** As {@code --time-format} names it. */
  static final String FORMAT = "excel";

  /** Day 1 is 1 January 1900, and 29 February 1900, which never was, is counted. */
  private static final LocalDate DAY_0 = LocalDate.of(1899, 12, 30);

  /** 1990 to 2099. */
  private static final int LIKELY_FROM = 32_874;

  private static final int LIKELY_TO = 73_050;

  private static final int MAX_LENGTH = 25;
  private static final BigDecimal MILLIS_A_DAY = BigDecimal.valueOf(86_400_000);

  private SpreadsheetDay() {}

  /** Whether a text is a day of our time in this form, and not in a more usual one. */
  static boolean isLikely(String text) {
    try {
      int day = number(text).intValue();
      return day >= LIKELY_FROM && day < LIKELY_TO;
    } catch (NumberFormatException e) {
      return false;
    }
  }

  /**
   * Milliseconds since 1970-01-01T00:00:00Z.
   *
   * @throws NumberFormatException if the text is no number
   * @throws java.time.DateTimeException if it is too large
   */
  static long millis(String text, ZoneId local) {
    BigDecimal number = number(text);
    BigDecimal day = number.setScale(0, RoundingMode.FLOOR);
    // Half past five is no finite fraction of a day, so it is a little off in the last digits.
    long millis =
        number.subtract(day).multiply(MILLIS_A_DAY).setScale(0, RoundingMode.HALF_UP).longValue();
    return LocalDateTime.of(DAY_0.plusDays(day.longValueExact()), LocalTime.MIDNIGHT)
        .plusNanos(millis * 1_000_000)
        .atZone(local)
        .toInstant()
        .toEpochMilli();
  }

  private static BigDecimal number(String text) {
    boolean plain =
        !text.isEmpty()
            && text.length() <= MAX_LENGTH
            && text.chars().allMatch(c -> (c >= '0' && c <= '9') || c == '.');
    if (!plain) {
      throw new NumberFormatException(text);
    }
    return new BigDecimal(text);
  }
}
