package org.tallyring.files.time;

import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Locale;
import org.tallyring.console.failure.CliException;

/**
 * Patterns of java.time, as the command line takes them. What a pattern lacks is the earliest: the
 * year 1970, January, the first day, midnight.
 */
final class TimePattern {

  private static final String QUOTES_RULE =
      "quotes around literal text, as in yyyy-MM-dd'T'HH:mm:ss";

  private TimePattern() {}

  /**
   * What reads times that are written so; upper and lower case are the same to it.
   *
   * @throws CliException if it is no pattern, or one that would read other times than are meant
   */
  static DateTimeFormatter formatter(String pattern) {
    DateTimeFormatterBuilder builder = new DateTimeFormatterBuilder().parseCaseInsensitive();
    String letters = PatternSpelling.lettersOf(pattern);
    try {
      builder.appendPattern(pattern);
    } catch (IllegalArgumentException e) {
      String rule = letters.contains("T") ? QUOTES_RULE : TimeFormat.RULE;
      throw CliException.usage("--time-format", pattern, rule);
    }
    if (letters.isEmpty() || pattern.contains("%")) {
      throw CliException.usage("--time-format", pattern, TimeFormat.RULE);
    }
    PatternSpelling.check(pattern);
    if (!containsAny(letters, "yuYg")) {
      builder.parseDefaulting(ChronoField.YEAR, 1970);
    }
    if (containsAny(letters, "y") && !containsAny(letters, "G")) {
      // "yyyy" is the year of an era, which a strict resolver wants to know.
      builder.parseDefaulting(ChronoField.ERA, 1);
    }
    if (!containsAny(letters, "MLDwWQqg")) {
      builder.parseDefaulting(ChronoField.MONTH_OF_YEAR, 1);
    }
    if (!containsAny(letters, "dDeEcFg")) {
      builder.parseDefaulting(ChronoField.DAY_OF_MONTH, 1);
    }
    if (!containsAny(letters, "hKHkAN")) {
      builder.parseDefaulting(ChronoField.HOUR_OF_DAY, 0);
    }
    if (!containsAny(letters, "mAN")) {
      builder.parseDefaulting(ChronoField.MINUTE_OF_HOUR, 0);
    }
    return builder.toFormatter(Locale.ENGLISH).withResolverStyle(ResolverStyle.STRICT);
  }

  private static boolean containsAny(String letters, String wanted) {
    return letters.chars().anyMatch(c -> wanted.indexOf(c) >= 0);
  }
}
