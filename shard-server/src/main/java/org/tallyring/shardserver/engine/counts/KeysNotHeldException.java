package org.tallyring.shardserver.engine.counts;

/**
 * A question about every key of a metric that holds only the keys with the highest counts: what it
 * would be answered with is not known.
 */
public final class KeysNotHeldException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** The failure for a metric. */
  public KeysNotHeldException(String metric) {
    super(
        "metric: " + metric + " uses heavy_hitters (expected: a strategy that retains every key)");
  }
}
