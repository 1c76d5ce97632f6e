package org.tallyring.cli.config;

import java.time.Duration;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.time.DurationText;

/** Parses the durations in arguments and configuration files. */
public final class DurationOption {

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
      throw CliException.usage(name, text, DurationText.RULE);
    }
  }

  /** As {@link #parse}, for a duration that must not be 0. */
  public static Duration positive(String name, String text) {
    Duration duration = parse(name, text);
    if (duration.isZero()) {
      throw CliException.usage(name, text, DurationText.RULE);
    }
    return duration;
  }
}
