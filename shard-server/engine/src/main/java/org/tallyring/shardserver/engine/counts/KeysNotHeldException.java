package org.tallyring.shardserver.engine.counts;

/** Thrown when a query needs every key of a metric that retains only its heavy hitters. */
public final class KeysNotHeldException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public KeysNotHeldException(String metric) {
    super(
        "metric: " + metric + " uses heavy_hitters (expected: a strategy that retains every key)");
  }
}
