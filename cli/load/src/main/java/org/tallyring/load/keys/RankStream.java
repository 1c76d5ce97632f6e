package org.tallyring.load.keys;

import java.util.Random;

/**
 * A precomputed sequence of key ranks, so that choosing a key costs the sender one array read.
 * Deterministic for the same arguments. Immutable and thread-safe.
 */
public final class RankStream {

  private static final int LENGTH = 1 << 22;

  private final int[] ranks = new int[LENGTH];

  /**
   * Draws about 4 million ranks.
   *
   * @param keys the number of distinct keys
   * @param skew the Zipf exponent; 0 is uniform
   */
  public RankStream(int keys, double skew, long seed) {
    ZipfKeys zipf = new ZipfKeys(keys, skew);
    Random random = new Random(seed);
    for (int i = 0; i < LENGTH; i++) {
      ranks[i] = zipf.choose(random);
    }
  }

  /** The rank at a position. The sequence wraps around at its end. */
  public int at(long position) {
    return ranks[(int) position & (LENGTH - 1)];
  }

  /** The start position of part {@code number} out of {@code of} equal parts. */
  public static long partStart(int number, int of) {
    return (long) LENGTH * number / of;
  }
}
