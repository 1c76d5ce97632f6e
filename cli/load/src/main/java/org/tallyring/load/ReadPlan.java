package org.tallyring.load;

import static com.google.common.base.Preconditions.checkArgument;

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
    checkArgument(
        readers >= 0 && readers <= MAX_READERS,
        "readers: " + readers + " (expected: 0 to " + MAX_READERS + ")");
    checkArgument(rate >= 0, "read-rate: " + rate + " (expected: at least 0)");
    checkArgument(
        watchers >= 0 && watchers <= MAX_WATCHERS,
        "watchers: " + watchers + " (expected: 0 to " + MAX_WATCHERS + ")");
    checkArgument(k >= 1 && k <= MAX_K, "k: " + k + " (expected: 1 to " + MAX_K + ")");
  }
}
