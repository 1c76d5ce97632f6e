package org.tallyring.shardserver.engine.deduplication;

import java.nio.ByteBuffer;

/**
 * A split block Bloom filter over the hashes of a run. Part of the storage format, except for its
 * size, which is stored with each run.
 *
 * <p>A hash sets one bit in each of the eight words of one 64-byte block, so a probe costs one
 * cache miss. The filters of Guava and Parquet live on the heap; this one is probed in place in a
 * mapped file.
 */
final class RunFilter {

  static final int BLOCK_BYTES = 64;

  /**
   * Gives 21 bits per id and 0.02% false positives. A new id is probed in every run, and a false
   * positive outside the cache is a read from a bookie.
   */
  private static final int IDS_PER_BLOCK = 24;

  /** Decouples the bits within a block from the bits that chose the block. */
  private static final long REMIX = 0x9E3779B97F4A7C15L;

  private RunFilter() {}

  static int blocksFor(long ids) {
    return Math.toIntExact(ids / IDS_PER_BLOCK + 1);
  }

  /** The block of a hash. Monotonic in the hash, so a sorted run fills the blocks in order. */
  static int blockOf(long hash, int blocks) {
    return (int) (((hash >>> Integer.SIZE) * blocks) >>> Integer.SIZE);
  }

  static void add(ByteBuffer filter, int blockOffset, long hash) {
    long bits = (hash * REMIX) >>> Short.SIZE;
    for (int word = 0; word < BLOCK_BYTES; word += Long.BYTES, bits >>>= 6) {
      filter.putLong(blockOffset + word, filter.getLong(blockOffset + word) | 1L << bits);
    }
  }

  static boolean mayContain(ByteBuffer filter, int blockOffset, long hash) {
    long bits = (hash * REMIX) >>> Short.SIZE;
    long found = 1;
    // Without a branch on the loaded words, the cache misses of consecutive probes overlap.
    for (int word = 0; word < BLOCK_BYTES; word += Long.BYTES, bits >>>= 6) {
      found &= filter.getLong(blockOffset + word) >>> bits;
    }
    return found != 0;
  }
}
