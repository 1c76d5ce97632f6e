package org.tallyring.cli.config;

import java.time.Duration;
import org.tallyring.console.failure.CliException;

/** Spans of time on the command line and in files. */
public final class DurationText {

  /** The rule, for messages. */
  public static final String RULE = org.tallyring.proto.time.DurationText.RULE;

  private DurationText() {}

  /**
   * Reads a span.
   *
   * @param name what it is for, for the message
   * @throws CliException if it is not a span
   */
  public static Duration parse(String name, String text) {
    try {
      return org.tallyring.proto.time.DurationText.parse(text);
    } catch (IllegalArgumentException noSpan) {
      throw CliException.usage(name, text, RULE);
    }
  }

  /** The shortest text that {@link #parse} reads as this span; spans are whole milliseconds. */
  public static String format(Duration duration) {
    return org.tallyring.proto.time.DurationText.format(duration);
  }
}
