package org.tallyring.topology.range;

/**
 * Splits the ring of 64-bit key hashes into equal half-open ranges.
 *
 * <p>Range {@code i} of {@code n} holds the hashes {@code [i * 2^64/n, (i+1) * 2^64/n)}, as
 * unsigned numbers. {@code n} is a power of two, so the range of a hash is its top bits. Immutable.
 *
 * @param rangeCount the number of ranges: a power of two, 1 to {@value #MAX_RANGE_COUNT}
 */
public record RangeTable(int rangeCount) {

  /** The default number of ranges of a new cluster. */
  public static final int DEFAULT_RANGE_COUNT = 64;

  /** The maximum number of ranges. */
  public static final int MAX_RANGE_COUNT = 16_384;

  /** Validates the count. */
  public RangeTable {
    if (rangeCount < 1 || rangeCount > MAX_RANGE_COUNT || Integer.bitCount(rangeCount) != 1) {
      throw new IllegalArgumentException(
          "rangeCount: " + rangeCount + " (expected: a power of two, 1.." + MAX_RANGE_COUNT + ")");
    }
  }

  /** Returns the range of a key hash: 0 to {@code rangeCount - 1}. */
  public int rangeOf(long hash) {
    // A shift by 64 would be a shift by 0 in Java, hence the special case of a single range.
    return rangeCount == 1 ? 0 : (int) (hash >>> (64 - Integer.numberOfTrailingZeros(rangeCount)));
  }
}
