package org.tallyring.systemtests.driver;

import java.util.Locale;

/** Accumulates the relative errors of estimates. */
public final class RelativeErrors {

  private int size;
  private double squares;
  private double worst;

  /** Adds an estimate. The true value must not be 0. */
  public void add(long estimate, long truth) {
    double error = Math.abs(estimate / (double) truth - 1);
    size++;
    squares += error * error;
    worst = Math.max(worst, error);
  }

  public int size() {
    return size;
  }

  /** The root mean square error; 0 without estimates. */
  public double rms() {
    return size == 0 ? 0 : Math.sqrt(squares / size);
  }

  public double worst() {
    return worst;
  }

  /**
   * A limit that {@link #rms} exceeds in about one run in a million, given each estimate's standard
   * error. The RMS of n errors has a relative deviation of about {@code 1 / sqrt(2 n)}.
   */
  public double rmsLimit(double standardError) {
    return standardError * (1 + 5 / Math.sqrt(2.0 * size));
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%d estimates, rms error %.2f %%, worst %.2f %%",
        size,
        100 * rms(),
        100 * worst);
  }
}
