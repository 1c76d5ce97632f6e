package org.tallyring.cli.option;

import java.math.BigDecimal;
import org.tallyring.cli.console.CliException;
import org.tallyring.proto.namespace.Decimals;

/** Parses option values that are counts of a metric, such as 19.99. */
public final class Amounts {

  private Amounts() {}

  /**
   * Parses a value before the metric's scale is known.
   *
   * @throws CliException if it is not a number
   */
  public static BigDecimal number(String option, String text) {
    return Decimals.parse(text)
        .orElseThrow(() -> CliException.usage(option, text, "a number such as 3 or 19.99"));
  }

  /**
   * Converts a value to minor units.
   *
   * @throws CliException if it is not a number, or would be rounded
   */
  public static long minorUnits(String option, String text, int scale) {
    return Decimals.minorUnits(text, scale)
        .orElseThrow(() -> CliException.usage(option, text, Decimals.rule(scale)));
  }
}
