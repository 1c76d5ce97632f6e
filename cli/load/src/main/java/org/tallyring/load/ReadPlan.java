package org.tallyring.load;

import org.tallyring.proto.limit.Limits;

/**
 * The ranking reads that run concurrently with the writes.
 *
 * @param readers the number of reading threads; 0 for none
 * @param rate total reads per second, open loop; 0 for no limit
 * @param watchers the number of subscribers to the ranking
 * @param k the number of rows in a ranking
 */
public record ReadPlan(int readers, double rate, int watchers, int k) {

  private static final int MAX_READERS = 256;
  private static final int MAX_WATCHERS = 100_000;
  private static final int MAX_K = Limits.RANKED_KEYS;

  /** Checks the bounds. */
  public ReadPlan {
    if (readers < 0 || readers > MAX_READERS) {
      throw new IllegalArgumentException(
          "readers: " + readers + " (expected: 0 to " + MAX_READERS + ")");
    }
    if (!(rate >= 0)) {
      throw new IllegalArgumentException("read-rate: " + rate + " (expected: at least 0)");
    }
    if (watchers < 0 || watchers > MAX_WATCHERS) {
      throw new IllegalArgumentException(
          "watchers: " + watchers + " (expected: 0 to " + MAX_WATCHERS + ")");
    }
    if (k < 1 || k > MAX_K) {
      throw new IllegalArgumentException("k: " + k + " (expected: 1 to " + MAX_K + ")");
    }
  }
}
