package org.tallyring.benchmarks.process;

import java.util.Locale;

/** Decides whether a load reached the rate that its figures claim. */
public final class FixedRate {

  private static final double TOLERANCE = 0.05;

  /** A load has missed its rate. */
  public static final class MissedException extends IllegalStateException {
    private MissedException(String message) {
      super(message);
    }
  }

  private FixedRate() {}

  /** Both rates are per second. */
  public static boolean isReached(double measured, double planned) {
    return measured >= (1 - TOLERANCE) * planned;
  }

  /** Ends a run whose load has missed its rate. */
  public static void require(String load, double measured, double planned) {
    if (!isReached(measured, planned)) {
      throw new MissedException(
          String.format(
              Locale.ROOT,
              "the %s reached %,.0f/s instead of %,.0f/s. Use a lighter load, or more cores",
              load,
              measured,
              planned));
    }
  }
}
