package org.tallyring.cli.config;

import java.time.Duration;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.time.DurationText;

/** Parses and formats the durations in arguments and configuration files. */
public final class DurationOption {

  /** The accepted syntax, for error messages. */
  public static final String RULE = DurationText.RULE;

  private DurationOption() {}

  /**
   * Parses a duration.
   *
   * @param name the option or setting, for the error message
   * @throws CliException if the text is malformed
   */
  public static Duration parse(String name, String text) {
    try {
      return DurationText.parse(text);
    } catch (IllegalArgumentException malformed) {
      throw CliException.usage(name, text, RULE);
    }
  }

  /**
   * Returns the shortest text that {@link #parse} reads as this duration, in whole milliseconds.
   */
  public static String format(Duration duration) {
    return DurationText.format(duration);
  }
}
