package org.tallyring.files.time;

import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import org.jspecify.annotations.Nullable;

/**
 * A time as people, spreadsheets and servers write it: numbers and names of months around a time of
 * day with colons, in any order that leaves one meaning. Where a date of three numbers has several,
 * it keeps them all.
 */
final class WrittenTime {

  private static final int NONE = -1;

  private final String text;
  private int at;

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
  private int halfOfDay = NONE;
  private @Nullable ZoneId zone;

  /**
   * A name such as CST, which means a zone only in a region: it is used in America and in China.
   */
  private @Nullable String zoneName;

  private WrittenTime(String text) {
    this.text = text;
  }

  /**
   * Reads a text.
   *
   * @throws DateTimeException if it is no time with a date
   */
  static WrittenTime of(String text) {
    WrittenTime time = new WrittenTime(text);
    time.scan();
    if (time.dates().isEmpty()) {
      throw new DateTimeException(text);
    }
    return time;
  }

  /** The dates that it can be, by the order that makes it so; one date may have several orders. */
  Map<DateOrder, LocalDate> dates() {
    Map<DateOrder, LocalDate> dates = new EnumMap<>(DateOrder.class);
    LocalDate fixed = fixedDate();
    for (DateOrder order : DateOrder.values()) {
      LocalDate date = isOpen() ? order.date(numbers, digits) : fixed;
      if (date != null) {
        dates.put(order, date);
      }
    }
    return dates;
  }

  /**
   * Milliseconds since 1970 with this date.
   *
   * @param local the zone if the text has none, or only a short name that this zone has
   * @throws ZoneNameException if this zone did not have that name then
   */
  long millis(LocalDate date, ZoneId local) {
    int hourOfDay = Math.max(hour, 0);
    if (halfOfDay != NONE) {
      hourOfDay = hourOfDay % 12 + halfOfDay;
    }
    // ISO 8601 lets a day end at 24:00.
    boolean midnight = hourOfDay == 24 && minute == 0 && second == 0;
    LocalDateTime time =
        LocalDateTime.of(
            midnight ? date.plusDays(1) : date,
            LocalTime.of(midnight ? 0 : hourOfDay, minute, second, nano));
    ZonedDateTime zoned =
        zone == null && zoneName != null
            ? named(zoneName, time.atZone(local))
            : time.atZone(zone == null ? local : zone);
    return zoned.toInstant().toEpochMilli();
  }

  /** The time that has the name: in the hour that comes twice only the name tells which it is. */
  private static ZonedDateTime named(String name, ZonedDateTime time) {
    ZoneId region = time.getZone();
    TimeZone names = TimeZone.getTimeZone(region);
    for (ZonedDateTime each :
        List.of(time.withEarlierOffsetAtOverlap(), time.withLaterOffsetAtOverlap())) {
      boolean summer = region.getRules().isDaylightSavings(each.toInstant());
      if (name.equals(names.getDisplayName(summer, TimeZone.SHORT, Locale.ENGLISH))) {
        return each;
      }
    }
    throw new ZoneNameException(name, region);
  }

  /** Whether only the order tells which number is the day. */
  private boolean isOpen() {
    return month == NONE && count == 3 && digits[0] != 4;
  }

  private @Nullable LocalDate fixedDate() {
    if (month == NONE) {
      if (count == 3) {
        return digits[0] == 4 ? DateOrder.dateOf(numbers[0], 4, numbers[1], numbers[2]) : null;
      }
      // 2026-11 and 11/2026, but no fraction such as 2026.5.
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
    while (at < text.length()) {
      char c = text.charAt(at);
      if (PlainTime.isDigit(c)) {
        number();
      } else if (Character.isLetter(c)) {
        word();
      } else if (startsOffset(c)) {
        offset();
      } else if (c == '(' && hour != NONE) {
        // The name of the zone, behind its offset, as browsers write it.
        at = text.length();
      } else if (" ,./-:[]'".indexOf(c) >= 0 || Character.isSpaceChar(c)) {
        at++;
      } else {
        throw new DateTimeException(text);
      }
    }
    if (halfOfDay != NONE && (hour < 1 || hour > 12)) {
      throw new DateTimeException(text);
    }
  }

  private void number() {
    int start = at;
    int value = digits(9);
    int length = at - start;
    if (hour == NONE && length <= 2 && (isDigitAfter(':') || isBeforeHalfOfDay())) {
      hour = value;
      clock();
    } else if (count == 0 && month == NONE && (length == 8 || length == 12 || length == 14)) {
      at = start;
      compactDate(length);
    } else if (hour == NONE
        && (length == 6 || length == 4)
        && count == 3
        && "Tt".indexOf(text.charAt(start - 1)) >= 0) {
      at = start;
      compactClock(length);
    } else if (hour == NONE
        && length <= 2
        && count == 3
        && digits[0] == 4
        && "Tt ".indexOf(text.charAt(start - 1)) >= 0) {
      // Hourly reports have no minutes: 2026-11-24T05.
      hour = value;
      clockEnd = at;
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
    clockEnd = at;
  }

  /** Reads on behind the hour. */
  private void clock() {
    if (isDigitAfter(':')) {
      minute = twoDigitsAfterColon();
      if (isDigitAfter(':')) {
        // A leap second belongs to the minute that it ends.
        int read = twoDigitsAfterColon();
        second = read == 60 ? 59 : read;
        if (isDigitAfter('.') || isDigitAfter(',')) {
          at++;
          int start = at;
          int fraction = digits(9);
          for (int i = at - start; i < 9; i++) {
            fraction *= 10;
          }
          nano = fraction;
        }
      }
    }
    clockEnd = at;
  }

  private int twoDigitsAfterColon() {
    at++;
    int start = at;
    int value = digits(2);
    if (at - start != 2 || (at < text.length() && PlainTime.isDigit(text.charAt(at)))) {
      throw new DateTimeException(text);
    }
    return value;
  }

  private int digits(int most) {
    int value = 0;
    int end = Math.min(text.length(), at + (most == 9 ? text.length() : most));
    int start = at;
    while (at < end && PlainTime.isDigit(text.charAt(at))) {
      if (at - start < most) {
        value = 10 * value + text.charAt(at) - '0';
      }
      at++;
    }
    return value;
  }

  private boolean isDigitAfter(char mark) {
    return at + 1 < text.length()
        && text.charAt(at) == mark
        && PlainTime.isDigit(text.charAt(at + 1));
  }

  private boolean isBeforeHalfOfDay() {
    String rest = text.substring(at).strip().toLowerCase(Locale.ROOT);
    return rest.startsWith("am") || rest.startsWith("pm");
  }

  private void word() {
    int start = at;
    while (at < text.length() && (Character.isLetter(text.charAt(at)) || isInRegion(start))) {
      at++;
    }
    String word = text.substring(start, at).toLowerCase(Locale.ROOT);
    int named = TimeWords.month(word);
    if (named > 0 && month == NONE) {
      month = named;
    } else if ((word.equals("a") || word.equals("p")) && text.startsWith(".", at)) {
      halfOfDay = word.equals("a") ? 0 : 12;
      at = Math.min(text.length(), at + 3);
    } else if (word.equals("am") || word.equals("pm")) {
      halfOfDay = word.equals("am") ? 0 : 12;
    } else if (TimeWords.isUtc(word) && hour != NONE) {
      zone = ZoneOffset.UTC;
    } else if (word.indexOf('/') > 0 && hour != NONE) {
      // An offset before it says the same, and more in the hour that comes twice.
      ZoneId region = ZoneId.of(text.substring(start, at));
      zone = zone == null ? region : zone;
    } else if (hour != NONE && TimeWords.isZoneName(text.substring(start, at))) {
      zoneName = text.substring(start, at);
    } else if (!TimeWords.isFiller(word)) {
      throw new DateTimeException(text);
    }
  }

  /** Whether the next character goes on with a name such as {@code America/New_York}. */
  private boolean isInRegion(int start) {
    char c = text.charAt(at);
    boolean letterFollows = at + 1 < text.length() && Character.isLetter(text.charAt(at + 1));
    return hour != NONE && at > start && letterFollows && (c == '/' || c == '_');
  }

  /** A minus is the sign of an offset behind the time of day, and elsewhere part of a date. */
  private boolean startsOffset(char c) {
    boolean behindClock =
        hour != NONE && (at == clockEnd || !PlainTime.isDigit(text.charAt(at - 1)));
    return (c == '+' || c == '-')
        && behindClock
        && at + 1 < text.length()
        && PlainTime.isDigit(text.charAt(at + 1));
  }

  private void offset() {
    int sign = text.charAt(at) == '-' ? -1 : 1;
    at++;
    int hours = digits(2);
    if (at < text.length() && text.charAt(at) == ':') {
      at++;
    }
    int minutes = digits(2);
    boolean more = at < text.length() && PlainTime.isDigit(text.charAt(at));
    boolean again = zone != null && !zone.equals(ZoneOffset.UTC);
    if (more || again) {
      throw new DateTimeException(text);
    }
    zone = ZoneOffset.ofHoursMinutes(sign * hours, sign * minutes);
  }
}
