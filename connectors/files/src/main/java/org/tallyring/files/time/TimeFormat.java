package org.tallyring.files.time;

import java.time.DateTimeException;
import java.time.LocalDate;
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
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;

/**
 * How a file writes times. Not thread-safe.
 *
 * <p>Dates are checked strictly, so {@code 02-30} is an error, and so is {@code 02-29} without a
 * year, because 1970 had none.
 */
public final class TimeFormat {

  /** The rule, for messages. */
  static final String RULE =
      "epoch_s, epoch_ms, epoch_us, epoch_ns, iso, dmy, mdy, ymd, excel, or a pattern of java.time"
          + " such as 'yyyy-MM-dd HH:mm:ss'";

  private static final String ANY_RULE =
      "a date with an optional time, such as 2026-11-24 05:10; set other formats with"
          + " --time-format";

  private static final DateTimeFormatter ISO =
      new DateTimeFormatterBuilder()
          .parseCaseInsensitive()
          .append(DateTimeFormatter.ISO_LOCAL_DATE)
          .optionalStart()
          .appendPattern("['T'][ ]")
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .optionalStart()
          .appendPattern("[XXX][XX][X]")
          .optionalEnd()
          .optionalEnd()
          .parseDefaulting(ChronoField.HOUR_OF_DAY, 0)
          .parseDefaulting(ChronoField.MINUTE_OF_HOUR, 0)
          .toFormatter(Locale.ROOT)
          .withResolverStyle(ResolverStyle.STRICT);

  private interface Parser {
    long millis(String text);
  }

  private final String rule;
  private final Parser parser;

  /** Rows near each other often have the same time; a pattern costs about a microsecond. */
  private @Nullable String lastText;

  private long lastMillis;

  private TimeFormat(String rule, Parser parser) {
    this.rule = rule;
    this.parser = parser;
  }

  /**
   * The format that the command line asks for, with times without a zone in UTC.
   *
   * @throws CliException if it is none
   */
  static TimeFormat of(String text) {
    return of(text, ZoneOffset.UTC);
  }

  /**
   * The format that the command line asks for.
   *
   * @param local the zone of times that do not have one
   * @throws CliException if it is none
   */
  public static TimeFormat of(String text, ZoneId local) {
    EpochUnit unit = EpochUnit.ofFormat(text);
    if (unit != null) {
      return new TimeFormat(text, unit::millis);
    }
    if (text.equals(SpreadsheetDay.FORMAT)) {
      return new TimeFormat(text, time -> SpreadsheetDay.millis(time, local));
    }
    DateOrder order = DateOrder.ofFormat(text);
    if (order != null) {
      return new TimeFormat(text, time -> written(time, local, order));
    }
    DateTimeFormatter formatter = text.equals("iso") ? ISO : TimePattern.formatter(text);
    boolean utc = local.equals(ZoneOffset.UTC);
    return new TimeFormat(
        text,
        time -> {
          long plain = formatter == ISO ? PlainTime.millis(time, utc) : PlainTime.OTHER;
          return plain == PlainTime.OTHER ? millis(formatter, time, local) : plain;
        });
  }

  /**
   * Every spelling that has one meaning.
   *
   * @param local the zone of times that do not have one
   * @param order the order of day and month in dates of three numbers; null if that is not known
   */
  public static TimeFormat any(ZoneId local, @Nullable DateOrder order) {
    boolean utc = local.equals(ZoneOffset.UTC);
    return new TimeFormat(
        ANY_RULE,
        time -> {
          long plain = PlainTime.millis(time, utc);
          if (plain != PlainTime.OTHER) {
            return plain;
          }
          EpochUnit unit = EpochUnit.likely(time);
          return unit == null ? written(time, local, order) : unit.millis(time);
        });
  }

  /** The same for a workbook, whose cells can be dates by themselves, whatever they look like. */
  public TimeFormat orDate(ZoneId local) {
    boolean utc = local.equals(ZoneOffset.UTC);
    return new TimeFormat(
        rule,
        time -> {
          if (PlainTime.millis(time, true) == PlainTime.OTHER) {
            return parser.millis(time);
          }
          long plain = PlainTime.millis(time, utc);
          return plain == PlainTime.OTHER ? written(time, local, null) : plain;
        });
  }

  /**
   * Whether a file whose first time is this one is probably written in this format.
   *
   * @throws CliException if it is not; the message has the format that it is written in
   */
  public void checkFirst(String text, String where) {
    try {
      millis(text);
    } catch (DateTimeException e) {
      if (e.getCause() instanceof ZoneNameException zone && !zone.isRegionGiven()) {
        throw CliException.usage(where + ": " + e.getMessage());
      }
      String likely = likelyFormat(text.strip());
      if (likely != null) {
        throw CliException.usage(
            "--time-format",
            rule.equals(ANY_RULE) ? "not given" : rule,
            likely + ", since " + where + " has " + text.strip());
      }
    }
  }

  /**
   * Milliseconds since 1970-01-01T00:00:00Z.
   *
   * @throws DateTimeException if the text is not such a time; its message says so
   */
  public long millis(String text) {
    if (text.equals(lastText)) {
      return lastMillis;
    }
    String time = text.strip();
    if (time.isEmpty()) {
      throw new DateTimeException("time: empty (expected: " + rule + ")");
    }
    long millis;
    try {
      millis = parser.millis(time);
    } catch (AmbiguousDateException | ZoneNameException e) {
      throw new DateTimeException("time: " + time + " (expected: " + e.getMessage() + ")", e);
    } catch (DateTimeException | ArithmeticException | NumberFormatException e) {
      String likely = likelyFormat(time);
      String hint = likely == null ? "" : "; it looks like " + likely;
      throw new DateTimeException("time: " + time + " (expected: " + rule + hint + ")", e);
    }
    lastText = text;
    lastMillis = millis;
    return millis;
  }

  private static @Nullable String likelyFormat(String text) {
    EpochUnit unit = EpochUnit.likely(text);
    return unit != null
        ? unit.format()
        : SpreadsheetDay.isLikely(text) ? SpreadsheetDay.FORMAT : null;
  }

  private static long written(String text, ZoneId local, @Nullable DateOrder order) {
    WrittenTime time = WrittenTime.of(text);
    Map<DateOrder, LocalDate> dates = time.dates();
    if (order == null) {
      Set<LocalDate> distinct = Set.copyOf(dates.values());
      if (distinct.size() > 1) {
        throw new AmbiguousDateException();
      }
      return time.millis(distinct.iterator().next(), local);
    }
    LocalDate date = dates.get(order);
    if (date == null) {
      throw new DateTimeException(text);
    }
    return time.millis(date, local);
  }

  private static long millis(DateTimeFormatter formatter, String text, ZoneId local) {
    TemporalAccessor parsed = formatter.parse(text);
    ZoneId zone = parsed.query(TemporalQueries.zone());
    return LocalDateTime.from(parsed)
        .atZone(zone == null ? local : zone)
        .toInstant()
        .toEpochMilli();
  }

  /** A date of three numbers that can be several days. */
  private static final class AmbiguousDateException extends DateTimeException {
    private static final long serialVersionUID = 1L;

    AmbiguousDateException() {
      super("--time-format dmy, mdy or ymd, to give the order of day, month and year");
    }
  }
}
