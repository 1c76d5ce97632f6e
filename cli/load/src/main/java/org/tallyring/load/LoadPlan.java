package org.tallyring.load;

import static com.google.common.base.Preconditions.checkArgument;

import java.time.Duration;

/**
 * The rate, duration and key distribution of a load.
 *
 * @param rate increments per second, open loop; 0 for no limit
 * @param warmUp how long to send before measuring
 * @param length how long to measure
 * @param keys the number of distinct keys, 1 to {@value #MAX_KEYS}
 * @param skew the Zipf exponent, 0 to {@value #MAX_SKEW}; 0 is uniform
 * @param metrics the number of metrics, used round-robin
 * @param threads the number of sending threads
 * @param fill whether every key is first counted once in every metric
 * @param sampling latency is recorded for one in this many increments
 */
public record LoadPlan(
    double rate,
    Duration warmUp,
    Duration length,
    int keys,
    double skew,
    int metrics,
    int threads,
    boolean fill,
    int sampling) {

  /** The largest number of sending threads. */
  public static final int MAX_THREADS = 1_000;

  private static final int MAX_KEYS = 20_000_000;
  private static final int MAX_SKEW = 4;

  private static final double MAX_RATE = 1e9;

  /** Checks the bounds. */
  public LoadPlan {
    checkArgument(rate >= 0 && rate <= MAX_RATE, "rate: " + rate + " (expected: 0 to 1000000000)");
    checkArgument(
        length.compareTo(Duration.ofSeconds(1)) >= 0,
        "seconds: " + length.toSeconds() + " (expected: at least 1)");
    checkArgument(
        !warmUp.isNegative(), "warm-up: " + warmUp.toSeconds() + " (expected: at least 0)");
    checkArgument(
        keys >= 1 && keys <= MAX_KEYS, "keys: " + keys + " (expected: 1 to " + MAX_KEYS + ")");
    checkArgument(
        skew >= 0 && skew <= MAX_SKEW, "skew: " + skew + " (expected: 0 to " + MAX_SKEW + ")");
    checkArgument(metrics >= 1, "metrics: none (expected: at least one)");
    checkArgument(
        threads >= 1 && threads <= MAX_THREADS,
        "threads: " + threads + " (expected: 1 to " + MAX_THREADS + ")");
    checkArgument(sampling >= 1, "sampling: " + sampling + " (expected: at least 1)");
  }

  /** The same plan without the fill phase. */
  LoadPlan alreadyFilled() {
    return new LoadPlan(rate, warmUp, length, keys, skew, metrics, threads, false, sampling);
  }
}
