package org.tallyring.proto.time;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats durations such as {@code 500ms}, {@code 60s}, {@code 10m} and {@code 1h}. */
public final class DurationText {

  /** The syntax, for error messages. */
  public static final String RULE = "a number with ms, s, m, h or d, for example 60s";

  private static final Pattern PATTERN = Pattern.compile("(\\d{1,12})(ms|s|m|h|d)");

  private static final long MAX_DAYS = Duration.ofMillis(Long.MAX_VALUE).toDays();

  private DurationText() {}

  /**
   * Parses a duration.
   *
   * @throws IllegalArgumentException if it is malformed, or its milliseconds exceed 64 bits
   */
  public static Duration parse(String text) {
    Matcher matcher = PATTERN.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(text + " (expected: " + RULE + ")");
    }
    long amount = Long.parseLong(matcher.group(1));
    if (matcher.group(2).equals("d") && amount > MAX_DAYS) {
      throw new IllegalArgumentException(text + " (expected: at most " + MAX_DAYS + "d)");
    }
    return switch (matcher.group(2)) {
      case "ms" -> Duration.ofMillis(amount);
      case "s" -> Duration.ofSeconds(amount);
      case "m" -> Duration.ofMinutes(amount);
      case "h" -> Duration.ofHours(amount);
      default -> Duration.ofDays(amount);
    };
  }

  /** Formats a duration for {@link #parse} in the largest exact unit, truncated to milliseconds. */
  public static String format(Duration duration) {
    return format(duration.toMillis());
  }

  /** Formats milliseconds for {@link #parse} in the largest exact unit. */
  public static String format(long millis) {
    if (millis % 1_000 != 0) {
      return millis + "ms";
    }
    long seconds = millis / 1_000;
    if (seconds == 0 || seconds % 60 != 0) {
      return seconds + "s";
    }
    if (seconds % 3_600 != 0) {
      return seconds / 60 + "m";
    }
    return seconds % 86_400 == 0 ? seconds / 86_400 + "d" : seconds / 3_600 + "h";
  }
}
