package org.tallyring.proto.time;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.tallyring.topology.window.WindowLevel;

/**
 * Parses times such as {@code 2012-07}, {@code 2012-07-04}, {@code 2012-07-04T07} and {@code
 * 2012-07-04T07:15:00.5Z}, and epoch milliseconds. A time without an offset is read as UTC.
 */
public final class TimeText {

  private static final DateTimeFormatter FORMAT =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .appendPattern("uuuu-MM[-dd['T'HH[:mm[:ss]]]]")
          .optionalStart()
          .appendFraction(ChronoField.NANO_OF_SECOND, 1, 9, true)
          .optionalEnd()
          .appendPattern("[XXX][X]")
          .parseDefaulting(ChronoField.DAY_OF_MONTH, 1)
          .parseDefaulting(ChronoField.HOUR_OF_DAY, 0)
          .parseDefaulting(ChronoField.MINUTE_OF_HOUR, 0)
          .parseDefaulting(ChronoField.SECOND_OF_MINUTE, 0)
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  /** A shorter number is more likely epoch seconds, or a date such as 20120704. */
  private static final Pattern EPOCH_MILLIS = Pattern.compile("0|[1-9]\\d{11,14}");

  /** A date and time without separators, such as 202701040600, which is also a time in 1976. */
  private static final Pattern COMPACT =
      Pattern.compile(
          "((?:19|2[01])\\d\\d)(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])([01]\\d|2[0-3])([0-5]\\d)([0-5]\\d)?");

  private TimeText() {}

  /**
   * What an error expects instead of a text that {@link #parse} rejects; usually the given rule.
   */
  public static String expected(String text, String rule) {
    Matcher compact = COMPACT.matcher(text);
    return compact.matches()
        ? "%s, or %s if it is epoch milliseconds; the number can mean both"
            .formatted(
                compact.replaceFirst(
                    compact.group(6) == null ? "$1-$2-$3T$4:$5" : "$1-$2-$3T$4:$5:$6"),
                Instant.ofEpochMilli(Long.parseLong(text)))
        : rule;
  }

  /** Returns whether a well-formed time has an explicit UTC offset, or is epoch milliseconds. */
  public static boolean hasOffset(String text) {
    return EPOCH_MILLIS.matcher(text).matches()
        || FORMAT.parse(text).query(TemporalQueries.zone()) != null;
  }

  /**
   * Parses a time.
   *
   * @throws DateTimeException if it is malformed, ambiguous or outside the years 1 to 9999
   */
  public static Instant parse(String text) {
    Instant time =
        EPOCH_MILLIS.matcher(text).matches() && !COMPACT.matcher(text).matches()
            ? Instant.ofEpochMilli(Long.parseLong(text))
            : parseIso(text);
    if (!WindowLevel.isTime(time)) {
      throw new DateTimeException(text + " is outside the years 1 to 9999");
    }
    return time;
  }

  private static Instant parseIso(String text) {
    TemporalAccessor parsed = FORMAT.parse(text);
    ZoneId zone = parsed.query(TemporalQueries.zone());
    return LocalDateTime.from(parsed).atZone(zone == null ? ZoneOffset.UTC : zone).toInstant();
  }
}
