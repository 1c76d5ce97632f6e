package org.tallyring.mapping.time;

import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.util.Locale;
import org.tallyring.mapping.MappingException;

/**
 * Compiles the java.time patterns of {@code --time-format}. Missing fields default to
 * 1970-01-01T00:00.
 */
final class TimePattern {

  private static final String QUOTES_RULE =
      "quotes around literal text, as in yyyy-MM-dd'T'HH:mm:ss";

  private TimePattern() {}

  /**
   * Returns a strict, case-insensitive formatter.
   *
   * @throws MappingException if the pattern is invalid, or is probably a mistake
   */
  static DateTimeFormatter formatter(String pattern) {
    DateTimeFormatterBuilder builder = new DateTimeFormatterBuilder().parseCaseInsensitive();
    String letters = PatternSpelling.lettersOf(pattern);
    try {
      builder.appendPattern(pattern);
    } catch (IllegalArgumentException | ClassCastException e) {
      // The JDK throws the latter for a padded number next to another one, as in "pdmy".
      String rule = letters.contains("T") ? QUOTES_RULE : TimeFormat.RULE;
      throw new MappingException("--time-format", pattern, rule);
    }
    if (letters.isEmpty() || pattern.contains("%")) {
      throw new MappingException("--time-format", pattern, TimeFormat.RULE);
    }
    PatternSpelling.check(pattern);
    if (!containsAny(letters, "yuYg")) {
      builder.parseDefaulting(ChronoField.YEAR, 1970);
    }
    if (containsAny(letters, "y") && !containsAny(letters, "G")) {
      // "yyyy" is the year of an era, and the strict resolver requires the era.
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

  /** Whether a pattern has the short name of a zone, such as CET. */
  static boolean hasAbbreviation(String pattern) {
    return containsAny(PatternSpelling.lettersOf(pattern), "zv")
        && !pattern.contains("zzzz")
        && !pattern.contains("vvvv");
  }

  private static boolean containsAny(String letters, String wanted) {
    return letters.chars().anyMatch(c -> wanted.indexOf(c) >= 0);
  }
}
