package org.tallyring.proto.recording;

import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.Quota;
import org.tallyring.topology.window.Calendar;

/**
 * The whole days of a quota that follows a billing date.
 *
 * @param end exclusive
 */
public record QuotaDates(LocalDate start, LocalDate end) {

  /** A yearly plan. The days of the longest period stay on the heap. */
  private static final int MAX_DAYS = 366;

  public static boolean areIn(Quota limit) {
    return !limit.getStartDate().isEmpty() || !limit.getEndDate().isEmpty();
  }

  /** Reads the dates of a limit, as {@link #parse}. */
  public static QuotaDates of(Quota limit) {
    return parse(limit.getStartDate(), limit.getEndDate());
  }

  /**
   * Parses two dates.
   *
   * @throws IllegalArgumentException with a message that starts with the name of the invalid field
   */
  static QuotaDates parse(String start, String end) {
    QuotaDates dates = new QuotaDates(date("start", start), date("end", end));
    long days = ChronoUnit.DAYS.between(dates.start, dates.end);
    if (days < 1 || days > MAX_DAYS) {
      throw QuotaText.invalid("end", end, "1 to " + MAX_DAYS + " days after start");
    }
    return dates;
  }

  private static LocalDate date(String field, String text) {
    String rule = "a date without a time, such as 2026-12-17";
    if (text.length() != "2026-12-17".length()) {
      throw QuotaText.invalid(field, text.isEmpty() ? "none" : Errors.truncated(text, 40), rule);
    }
    try {
      return LocalDate.parse(text);
    } catch (DateTimeParseException malformed) {
      throw QuotaText.invalid(field, text, rule);
    }
  }

  public long startMillis(Calendar calendar) {
    return calendar.firstAt(TimeUnit.DAYS.toMillis(start.toEpochDay()));
  }

  public long endMillis(Calendar calendar) {
    return calendar.firstAt(TimeUnit.DAYS.toMillis(end.toEpochDay()));
  }
}
