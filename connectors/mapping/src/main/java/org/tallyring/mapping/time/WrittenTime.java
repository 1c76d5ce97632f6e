package org.tallyring.mapping.time;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses a free-form time: numbers and month names around a time of day with colons, in any
 * unambiguous order. For an ambiguous numeric date, it keeps all interpretations.
 */
final class WrittenTime {

  private static final int NONE = -1;

  private final String text;
  private int position;

  /** The numbers of the date, at most three, and how many digits each has. */
  private final int[] numbers = new int[3];

  private final int[] digits = new int[3];
  private int count;
  private int month = NONE;

  private int hour = NONE;
  private int minute;
  private int second;
  private int nano;
  private int clockEnd = NONE;
  private int amPmHours = NONE;
  private @Nullable ZoneId zone;

  /**
   * An abbreviation such as CST, which needs a region to resolve: both America and China use it.
   */
  private @Nullable String zoneName;

  private WrittenTime(String text) {
    this.text = text;
  }

  /**
   * Parses a string.
   *
   * @throws DateTimeException if it is not a date with an optional time
   */
  static WrittenTime of(String text) {
    WrittenTime time = new WrittenTime(text);
    time.scan();
    if (time.dates().isEmpty()) {
      throw new DateTimeException(text);
    }
    return time;
  }

  /** The date under each valid order. Several orders may give the same date. */
  Map<DateOrder, LocalDate> dates() {
    Map<DateOrder, LocalDate> dates = new EnumMap<>(DateOrder.class);
    LocalDate fixed = fixedDate();
    for (DateOrder order : DateOrder.values()) {
      LocalDate date = dependsOnOrder() ? order.date(numbers, digits) : fixed;
      if (date != null) {
        dates.put(order, date);
      }
    }
    return dates;
  }

  /**
   * The epoch milliseconds of this time on a date.
   *
   * @param local the zone to use if the string has none, or only an abbreviation
   * @throws ZoneNameException if {@code local} did not use that abbreviation at that time
   */
  long millis(LocalDate date, ZoneId local) {
    int hourOfDay = Math.max(hour, 0);
    if (amPmHours != NONE) {
      hourOfDay = hourOfDay % 12 + amPmHours;
    }
    // ISO 8601 lets a day end at 24:00.
    boolean midnight = hourOfDay == 24 && minute == 0 && second == 0;
    LocalDateTime time =
        LocalDateTime.of(
            midnight ? date.plusDays(1) : date,
            LocalTime.of(midnight ? 0 : hourOfDay, minute, second, nano));
    Instant instant =
        zone == null && zoneName != null
            ? ZoneNames.inZone(zoneName, time, local)
            : time.atZone(zone == null ? local : zone).toInstant();
    return instant.toEpochMilli();
  }

  /** Whether the date depends on the order of day, month and year. */
  private boolean dependsOnOrder() {
    return month == NONE && count == 3 && digits[0] != 4;
  }

  private @Nullable LocalDate fixedDate() {
    if (month == NONE) {
      if (count == 3) {
        return digits[0] == 4 ? DateOrder.dateOf(numbers[0], 4, numbers[1], numbers[2]) : null;
      }
      // Accept 2026-11 and 11/2026, but not a decimal such as 2026.5.
      if (count == 2 && text.indexOf('.') < 0 && digits[0] + digits[1] == 6) {
        int year = digits[0] == 4 ? 0 : 1;
        return DateOrder.dateOf(numbers[year], digits[year], numbers[1 - year], 1);
      }
      return null;
    }
    if (count == 1 && digits[0] == 4) {
      return DateOrder.dateOf(numbers[0], 4, month, 1);
    }
    if (count != 2) {
      return null;
    }
    int year = digits[0] == 4 ? 0 : 1;
    return digits[year] == 2 || digits[year] == 4
        ? DateOrder.dateOf(numbers[year], digits[year], month, numbers[1 - year])
        : null;
  }

  private void scan() {
    while (position < text.length()) {
      char c = text.charAt(position);
      if (PlainTime.isDigit(c)) {
        number();
      } else if (Character.isLetter(c)) {
        word();
      } else if (startsOffset(c)) {
        offset();
      } else if (c == '(' && hour != NONE) {
        // Browsers append the zone name in parentheses after the offset.
        position = text.length();
      } else if (" ,./-:[]'".indexOf(c) >= 0 || Character.isSpaceChar(c)) {
        position++;
      } else {
        throw new DateTimeException(text);
      }
    }
    if (amPmHours != NONE && (hour < 1 || hour > 12)) {
      throw new DateTimeException(text);
    }
  }

  private void number() {
    int start = position;
    int value = digits(9);
    int length = position - start;
    if (hour == NONE && length <= 2 && (isDigitAfter(':') || isBeforeAmPm())) {
      hour = value;
      clock();
    } else if (count == 0 && month == NONE && (length == 8 || length == 12 || length == 14)) {
      position = start;
      compactDate(length);
    } else if (hour == NONE
        && (length == 6 || length == 4)
        && count == 3
        && "Tt".indexOf(text.charAt(start - 1)) >= 0) {
      position = start;
      compactClock(length);
    } else if (hour == NONE
        && length <= 2
        && count == 3
        && digits[0] == 4
        && "Tt ".indexOf(text.charAt(start - 1)) >= 0) {
      // Hourly reports have no minutes: 2026-11-24T05.
      hour = value;
      clockEnd = position;
    } else if (count < 3 && length <= 4) {
      numbers[count] = value;
      digits[count++] = length;
    } else {
      throw new DateTimeException(text);
    }
  }

  private void compactDate(int length) {
    int[] lengths = {4, 2, 2};
    for (int part : lengths) {
      digits[count] = part;
      numbers[count++] = digits(part);
    }
    if (length > 8) {
      compactClock(length - 8);
    }
  }

  private void compactClock(int length) {
    hour = digits(2);
    minute = digits(2);
    second = length == 6 ? Math.min(59, digits(2)) : 0;
    clockEnd = position;
  }

  /** Parses the minutes, seconds and fraction after the hour. */
  private void clock() {
    if (isDigitAfter(':')) {
      minute = twoDigitsAfterColon();
      if (isDigitAfter(':')) {
        // A leap second stays in the minute that it ends.
        int read = twoDigitsAfterColon();
        second = read == 60 ? 59 : read;
        if (isDigitAfter('.') || isDigitAfter(',')) {
          position++;
          int start = position;
          int fraction = digits(9);
          for (int i = position - start; i < 9; i++) {
            fraction *= 10;
          }
          nano = fraction;
        }
      }
    }
    clockEnd = position;
  }

  private int twoDigitsAfterColon() {
    position++;
    int start = position;
    int value = digits(2);
    if (position - start != 2
        || (position < text.length() && PlainTime.isDigit(text.charAt(position)))) {
      throw new DateTimeException(text);
    }
    return value;
  }

  private int digits(int maxDigits) {
    int value = 0;
    int end = Math.min(text.length(), position + (maxDigits == 9 ? text.length() : maxDigits));
    int start = position;
    while (position < end && PlainTime.isDigit(text.charAt(position))) {
      if (position - start < maxDigits) {
        value = 10 * value + text.charAt(position) - '0';
      }
      position++;
    }
    return value;
  }

  private boolean isDigitAfter(char mark) {
    return position + 1 < text.length()
        && text.charAt(position) == mark
        && PlainTime.isDigit(text.charAt(position + 1));
  }

  private boolean isBeforeAmPm() {
    String rest = text.substring(position).strip().toLowerCase(Locale.ROOT);
    return rest.startsWith("am") || rest.startsWith("pm");
  }

  private void word() {
    int start = position;
    while (position < text.length()
        && (Character.isLetter(text.charAt(position)) || isInRegion(start))) {
      position++;
    }
    String word = text.substring(start, position).toLowerCase(Locale.ROOT);
    int named = TimeWords.month(word);
    if (named > 0 && month == NONE) {
      month = named;
    } else if ((word.equals("a") || word.equals("p")) && text.startsWith(".", position)) {
      amPmHours = word.equals("a") ? 0 : 12;
      position = Math.min(text.length(), position + 3);
    } else if (word.equals("am") || word.equals("pm")) {
      amPmHours = word.equals("am") ? 0 : 12;
    } else if (TimeWords.isUtc(word) && hour != NONE) {
      zone = ZoneOffset.UTC;
    } else if (word.indexOf('/') > 0 && hour != NONE) {
      // A preceding offset wins, because it is unambiguous when daylight saving time ends.
      ZoneId region = ZoneId.of(text.substring(start, position));
      zone = zone == null ? region : zone;
    } else if (hour != NONE && TimeWords.isZoneName(text.substring(start, position))) {
      zoneName = text.substring(start, position);
    } else if (!TimeWords.isFiller(word)) {
      throw new DateTimeException(text);
    }
  }

  /** Whether the next character continues a region id such as {@code America/New_York}. */
  private boolean isInRegion(int start) {
    char c = text.charAt(position);
    boolean letterFollows =
        position + 1 < text.length() && Character.isLetter(text.charAt(position + 1));
    return hour != NONE && position > start && letterFollows && (c == '/' || c == '_');
  }

  /**
   * A sign starts an offset only after the time of day. Elsewhere a minus separates date fields.
   */
  private boolean startsOffset(char c) {
    boolean afterClock =
        hour != NONE && (position == clockEnd || !PlainTime.isDigit(text.charAt(position - 1)));
    return (c == '+' || c == '-')
        && afterClock
        && position + 1 < text.length()
        && PlainTime.isDigit(text.charAt(position + 1));
  }

  private void offset() {
    int sign = text.charAt(position) == '-' ? -1 : 1;
    position++;
    int hours = digits(2);
    if (position < text.length() && text.charAt(position) == ':') {
      position++;
    }
    int minutes = digits(2);
    boolean extraDigit = position < text.length() && PlainTime.isDigit(text.charAt(position));
    boolean secondOffset = zone != null && !zone.equals(ZoneOffset.UTC);
    if (extraDigit || secondOffset) {
      throw new DateTimeException(text);
    }
    zone = ZoneOffset.ofHoursMinutes(sign * hours, sign * minutes);
  }
}
