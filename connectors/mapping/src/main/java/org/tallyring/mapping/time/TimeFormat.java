package org.tallyring.mapping.time;

import com.google.common.primitives.Doubles;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.MappingException;
import org.tallyring.proto.time.EpochUnits;

/**
 * Parses the times of a file. Not thread-safe.
 *
 * <p>Dates are checked strictly, so {@code 02-30} is an error. So is {@code 02-29} without a year,
 * because the default year, 1970, is not a leap year.
 */
public final class TimeFormat {

  /** The valid values of {@code --time-format}, for messages. */
  static final String RULE =
      "epoch_s, epoch_ms, epoch_us, epoch_ns, epoch_day, iso, dmy, mdy, ymd, excel, or a pattern of"
          + " java.time such as 'yyyy-MM-dd HH:mm:ss'";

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

  /** A word that is not part of a zone's id, such as {@code Brazil/East}. */
  private static final Pattern WORD = Pattern.compile("(?<![\\p{L}/_])\\p{L}{3,5}(?![\\p{L}/_])");

  private interface Parser {
    long millis(String text);
  }

  private final String rule;
  private final Parser parser;
  private boolean rejectsUnset;

  /**
   * Caches the last time. Adjacent rows often share it, and a pattern takes about 1 µs to parse.
   */
  private @Nullable String lastText;

  private long lastMillis;

  private TimeFormat(String rule, Parser parser) {
    this.rule = rule;
    this.parser = parser;
  }

  /**
   * Parses a {@code --time-format} value, with UTC for times without a zone.
   *
   * @throws MappingException if it is invalid
   */
  static TimeFormat of(String text) {
    return of(text, ZoneOffset.UTC);
  }

  /**
   * Parses a {@code --time-format} value.
   *
   * @param local the zone of times that have none
   * @throws MappingException if it is invalid
   */
  public static TimeFormat of(String text, ZoneId local) {
    EpochUnit unit = EpochUnit.ofFormat(text);
    if (unit != null) {
      return new TimeFormat(text, unit::millis);
    }
    if (text.equals("epoch_day")) {
      return new TimeFormat(
          text,
          day ->
              LocalDate.ofEpochDay(Integer.parseInt(day))
                  .atStartOfDay(local)
                  .toInstant()
                  .toEpochMilli());
    }
    if (text.equals(SpreadsheetDay.FORMAT)) {
      return new TimeFormat(text, time -> SpreadsheetDay.millis(time, local));
    }
    DateOrder order = DateOrder.ofFormat(text);
    if (order != null) {
      return new TimeFormat(text, time -> parseFreeForm(time, local, order));
    }
    DateTimeFormatter formatter = text.equals("iso") ? ISO : TimePattern.formatter(text);
    if (formatter != ISO && TimePattern.hasAbbreviation(text)) {
      return new TimeFormat(text, time -> parseAbbreviated(formatter, time, local));
    }
    boolean utc = local.equals(ZoneOffset.UTC);
    return new TimeFormat(
        text,
        time -> {
          long fastPathMillis = formatter == ISO ? PlainTime.millis(time, utc) : PlainTime.OTHER;
          return fastPathMillis == PlainTime.OTHER
              ? millis(formatter, time, local)
              : fastPathMillis;
        });
  }

  /**
   * Accepts any unambiguous notation.
   *
   * @param local the zone of times that have none
   * @param order the order of day and month in numeric dates; null if it is unknown
   */
  public static TimeFormat any(ZoneId local, @Nullable DateOrder order) {
    boolean utc = local.equals(ZoneOffset.UTC);
    return new TimeFormat(
        ANY_RULE,
        time -> {
          long fastPathMillis = PlainTime.millis(time, utc);
          if (fastPathMillis != PlainTime.OTHER) {
            return fastPathMillis;
          }
          EpochUnit unit = EpochUnit.likely(time);
          return unit == null ? parseFreeForm(time, local, order) : unit.millis(time);
        });
  }

  /**
   * The format of messages, which are not inspected first. It rejects the numbers of unset times,
   * except in change events.
   *
   * @param given the {@code --time-format} value; null for any
   * @param local the {@code --time-zone} value. If it is null, a time without an offset is in UTC,
   *     or throws a {@link MappingException} if the namespace has a zone
   * @param namespaceZone null for UTC
   * @param isTyped whether a schema may have converted the times
   */
  public static TimeFormat ofMessages(
      @Nullable String given,
      @Nullable ZoneId local,
      @Nullable String namespaceZone,
      boolean isTyped) {
    TimeFormat format =
        local == null && namespaceZone != null
            ? withOffsets(given, isTyped, namespaceZone)
            : inZone(given, local == null ? ZoneOffset.UTC : local, isTyped);
    // A change event must be able to subtract a row that was counted with such a time.
    format.rejectsUnset = !isTyped;
    return format;
  }

  private static TimeFormat inZone(@Nullable String given, ZoneId local, boolean isTyped) {
    return given == null
        ? any(local, null)
        : isTyped ? of(given, local).orDate(local) : of(given, local);
  }

  private static TimeFormat withOffsets(
      @Nullable String given, boolean isTyped, String namespaceZone) {
    TimeFormat utc = inZone(given, ZoneOffset.UTC, isTyped);
    TimeFormat shifted = inZone(given, ZoneOffset.ofHours(1), isTyped);
    return new TimeFormat(
        utc.rule,
        time -> {
          long millis = utc.parser.millis(time);
          if (millis != shifted.parser.millis(time)) {
            throw new MappingException("time: " + missingOffset(time, namespaceZone));
          }
          return millis;
        });
  }

  /** Explains that a time may be in UTC or in the zone of its namespace. */
  public static String missingOffset(String time, String namespaceZone) {
    return "%s has no offset, and the namespace uses %s. Add --time-zone %2$s for local times, or --time-zone UTC"
        .formatted(time, namespaceZone);
  }

  /** Also accepts ISO 8601, which typed date cells yield regardless of how they are displayed. */
  public TimeFormat orDate(ZoneId local) {
    boolean utc = local.equals(ZoneOffset.UTC);
    return new TimeFormat(
        rule,
        time -> {
          if (PlainTime.millis(time, true) == PlainTime.OTHER) {
            return parser.millis(time);
          }
          long fastPathMillis = PlainTime.millis(time, utc);
          return fastPathMillis == PlainTime.OTHER
              ? parseFreeForm(time, local, null)
              : fastPathMillis;
        });
  }

  /**
   * Checks the first time of a file against this format.
   *
   * @throws MappingException if the time probably has another format, which the message names, or
   *     needs {@code --time-zone}
   */
  public void checkFirst(String text, String where) {
    try {
      millis(text);
    } catch (DateTimeException e) {
      if (e.getCause() instanceof ZoneNameException zone && !zone.isRegionGiven()) {
        throw new MappingException(where + ": " + e.getMessage());
      }
      String likely = likelyFormat(text.strip());
      if (likely != null) {
        throw new MappingException(
            "--time-format",
            rule.equals(ANY_RULE) ? "not given" : rule,
            likely + ", since " + where + " has " + text.strip());
      }
    }
  }

  /**
   * Parses to epoch milliseconds.
   *
   * @throws DateTimeException with a message for the user if the string does not match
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
    if (rejectsUnset && isUnsetNumber(time, millis)) {
      throw new DateTimeException(
          "time: " + time + " is the value of an unset time (expected: the time of the event)");
    }
    lastText = text;
    lastMillis = millis;
    return millis;
  }

  /** 0 and -1 are unset in any unit. A date that is written out is meant. */
  private static boolean isUnsetNumber(String time, long millis) {
    Double number = millis < TimeUnit.DAYS.toMillis(1) ? Doubles.tryParse(time) : null;
    return number != null && (number == 0 || number == -1 || EpochUnits.isUnset(millis));
  }

  private static @Nullable String likelyFormat(String text) {
    EpochUnit unit = EpochUnit.likely(text);
    return unit != null
        ? unit.format()
        : SpreadsheetDay.isLikely(text) ? SpreadsheetDay.FORMAT : null;
  }

  private static long parseFreeForm(String text, ZoneId local, @Nullable DateOrder order) {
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

  /**
   * Resolves the abbreviation itself. java.time would choose some zone that has it, such as Iceland
   * for IST, and then ignore whether it names daylight saving time.
   */
  private static long parseAbbreviated(DateTimeFormatter formatter, String text, ZoneId local) {
    for (Matcher word = WORD.matcher(text); word.find(); ) {
      String name = word.group().toUpperCase(Locale.ROOT);
      if (ZoneNames.isKnown(name) && !TimeWords.isUtc(name.toLowerCase(Locale.ROOT))) {
        TemporalAccessor parsed =
            formatter.parse(text.substring(0, word.start()) + "UTC" + text.substring(word.end()));
        Instant time =
            parsed.isSupported(ChronoField.OFFSET_SECONDS)
                ? Instant.from(parsed)
                : ZoneNames.inAnyZone(name, LocalDateTime.from(parsed), local);
        return time.toEpochMilli();
      }
    }
    return millis(formatter, text, local);
  }

  private static long millis(DateTimeFormatter formatter, String text, ZoneId local) {
    TemporalAccessor parsed = formatter.parse(text);
    Instant time =
        parsed.isSupported(ChronoField.INSTANT_SECONDS)
            ? Instant.from(parsed)
            : LocalDateTime.from(parsed).atZone(local).toInstant();
    return time.toEpochMilli();
  }

  /** Thrown for a numeric date with several interpretations. */
  private static final class AmbiguousDateException extends DateTimeException {
    private static final long serialVersionUID = 1L;

    AmbiguousDateException() {
      super("--time-format dmy, mdy or ymd, to give the order of day, month and year");
    }
  }
}
