package org.tallyring.cli.option;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.function.Supplier;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.time.TimeText;
import org.tallyring.topology.window.Calendar;

/** Parses the value of an option that is a point in time. */
public final class TimeOption {

  private static final String RULE =
      "a time in the years 1 to 9999, such as 2012-07-04 or 2012-07-04T07:15:00Z";

  private TimeOption() {}

  /** As {@link #millis(String, String)}, with the zone of a time that has no offset. */
  public static long millis(String option, String text, ZoneId zone) {
    Instant time = Instant.ofEpochMilli(millis(option, text));
    return (TimeText.hasOffset(text)
            ? time
            : time.atZone(ZoneOffset.UTC).withZoneSameLocal(zone).toInstant())
        .toEpochMilli();
  }

  /** As {@link #millis(String, String)}, in a calendar that only a time without an offset needs. */
  public static long millis(String option, String text, Supplier<Calendar> calendar) {
    long millis = millis(option, text);
    return TimeText.hasOffset(text) ? millis : calendar.get().firstAt(millis);
  }

  public static long millis(String option, String text) {
    try {
      return TimeText.parse(text).toEpochMilli();
    } catch (DateTimeException e) {
      throw CliException.usage(option, text, TimeText.expected(text, RULE));
    }
  }
}
