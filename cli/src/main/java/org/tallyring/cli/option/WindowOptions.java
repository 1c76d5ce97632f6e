package org.tallyring.cli.option;

import java.time.Duration;
import org.tallyring.cli.config.DurationOption;
import org.tallyring.console.failure.CliException;
import org.tallyring.topology.window.TimeSelection;

/** Parses the time options of commands that are not queries. */
public final class WindowOptions {
  private WindowOptions() {}

  /**
   * Parses the value of {@code --last}.
   *
   * @throws CliException if it is not a valid span length
   */
  public static Duration span(String last) {
    Duration length = DurationOption.parse("--last", last);
    if (!TimeSelection.isSpan(length)) {
      throw CliException.usage("--last", last, TimeSelection.SPAN_RULE);
    }
    return length;
  }
}
