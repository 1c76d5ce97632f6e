package org.tallyring.files.time;

import java.time.LocalDate;
import java.time.YearMonth;

/**
 * Reads the spelling that most files have, {@code 2026-11-24T05:10:00.250Z}, without a formatter,
 * which would take longer than all the rest of a row.
 */
final class PlainTime {

  /** No time of a file: the year is far before year 1. */
  static final long OTHER = Long.MIN_VALUE;

  private static final int DATE_LENGTH = 10;
  private static final int SECONDS_END = 19;
  private static final int MILLIS_DIGITS = 3;
  private static final int MAX_FRACTION_DIGITS = 9;

  private PlainTime() {}

  /**
   * Milliseconds since 1970 of {@code yyyy-MM-dd}, or that with {@code T} or a blank, {@code
   * HH:mm:ss}, perhaps a fraction, and {@code Z}. {@link #OTHER} if the text is written in any
   * other way, is no time, or has no zone and {@code utc} is false.
   *
   * @param utc whether a time without a zone is in UTC
   */
  static long millis(String text, boolean utc) {
    int length = text.length();
    if (length < DATE_LENGTH || text.charAt(4) != '-' || text.charAt(7) != '-') {
      return OTHER;
    }
    int year = number(text, 0, 4);
    int month = number(text, 5, 7);
    int day = number(text, 8, 10);
    if (year < 1 || month < 1 || month > 12 || day < 1) {
      return OTHER;
    }
    if (day > 28 && day > YearMonth.of(year, month).lengthOfMonth()) {
      return OTHER;
    }
    long midnight = LocalDate.of(year, month, day).toEpochDay() * 86_400_000L;
    if (length == DATE_LENGTH) {
      return utc ? midnight : OTHER;
    }
    char separator = text.charAt(DATE_LENGTH);
    if (length < SECONDS_END
        || (separator != 'T' && separator != ' ')
        || text.charAt(13) != ':'
        || text.charAt(16) != ':') {
      return OTHER;
    }
    int hour = number(text, 11, 13);
    int minute = number(text, 14, 16);
    int second = number(text, 17, SECONDS_END);
    if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59) {
      return OTHER;
    }
    int end = SECONDS_END;
    int fraction = 0;
    if (end < length && text.charAt(end) == '.') {
      int digits = 0;
      end++;
      while (end < length && isDigit(text.charAt(end))) {
        if (digits < MILLIS_DIGITS) {
          fraction = 10 * fraction + text.charAt(end) - '0';
        }
        digits++;
        end++;
      }
      if (digits == 0 || digits > MAX_FRACTION_DIGITS) {
        return OTHER;
      }
      for (int i = digits; i < MILLIS_DIGITS; i++) {
        fraction *= 10;
      }
    }
    boolean complete =
        end == length ? utc : end == length - 1 && text.charAt(end) == 'Z' && separator == 'T';
    return complete ? midnight + ((hour * 60L + minute) * 60 + second) * 1_000 + fraction : OTHER;
  }

  /** The number in a part of a text, or -1 if there is another character than a digit. */
  private static int number(String text, int from, int to) {
    int number = 0;
    for (int i = from; i < to; i++) {
      char c = text.charAt(i);
      if (!isDigit(c)) {
        return -1;
      }
      number = 10 * number + c - '0';
    }
    return number;
  }

  static boolean isDigit(char c) {
    return c >= '0' && c <= '9';
  }
}
