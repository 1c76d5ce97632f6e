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
import org.tallyring.topology.window.WindowLevel;

/**
 * Parses times such as {@code 2012-07}, {@code 2012-07-04}, {@code 2012-07-04T07} and {@code
 * 2012-07-04T07:15:00.5Z}. A time without an offset is read as UTC.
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

  private TimeText() {}

  /** Returns whether a well-formed time has an explicit UTC offset. */
  public static boolean hasOffset(String text) {
    return FORMAT.parse(text).query(TemporalQueries.zone()) != null;
  }

  /**
   * Parses a time.
   *
   * @throws DateTimeException if it is malformed or outside the years 1 to 9999
   */
  public static Instant parse(String text) {
    TemporalAccessor parsed = FORMAT.parse(text);
    ZoneId zone = parsed.query(TemporalQueries.zone());
    Instant time =
        LocalDateTime.from(parsed).atZone(zone == null ? ZoneOffset.UTC : zone).toInstant();
    if (!WindowLevel.isTime(time)) {
      throw new DateTimeException(text + " is outside the years 1 to 9999");
    }
    return time;
  }
}
