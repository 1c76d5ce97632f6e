package org.tallyring.load.keys;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;

/**
 * A Zipf distribution over keys of 16 hexadecimal digits. The key of rank r is chosen with a
 * probability proportional to {@code 1 / (r + 1)^skew}. Immutable.
 */
public final class ZipfKeys {

  /** Odd, so that multiplying by it is a bijection and digits look random. */
  private static final long FACTOR = 0x9E3779B97F4A7C15L;

  /** {@code FACTOR * INVERSE == 1} in 64 bits. */
  private static final long INVERSE = 0xF1DE83E19937733DL;

  private final double[] cumulative;

  /**
   * Creates the distribution over this many keys.
   *
   * @param skew the exponent; 0 is uniform
   */
  public ZipfKeys(int keys, double skew) {
    cumulative = new double[keys];
    double sum = 0;
    for (int rank = 0; rank < keys; rank++) {
      sum += Math.pow(rank + 1, -skew);
      cumulative[rank] = sum;
    }
  }

  /** Draws a rank; 0 is the most frequent key. */
  public int choose(Random random) {
    int last = cumulative.length - 1;
    int found = Arrays.binarySearch(cumulative, random.nextDouble() * cumulative[last]);
    return Math.min(last, found < 0 ? -found - 1 : found);
  }

  /** The key of a rank. */
  public static String key(long rank) {
    return HexFormat.of().toHexDigits(rank * FACTOR);
  }

  /** The inverse of {@link #key}. */
  public static int rankOf(String key) {
    return (int) (HexFormat.fromHexDigitsToLong(key) * INVERSE);
  }
}
