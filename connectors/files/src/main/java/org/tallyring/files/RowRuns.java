package org.tallyring.files;

import java.util.stream.LongStream;

/** A rolling hash of the most recent rows, in their order. Not thread-safe. */
final class RowRuns {

  /** Fewer rows can be equal by chance. */
  static final int MIN_ROWS = 12;

  static final int MAX_ROWS = 32;

  private static final long BASE = 0x9E3779B97F4A7C15L;
  private static final long[] POWERS =
      LongStream.iterate(1, power -> power * BASE).limit(MAX_ROWS + 1).toArray();

  /** The hashes of all rows up to each recent one, as a ring. */
  private final long[] prefixes = new long[MAX_ROWS + 1];

  private int latest;

  void add(long hash) {
    long before = prefixes[latest];
    latest = (latest + 1) % prefixes.length;
    prefixes[latest] = before * BASE + hash;
  }

  /** The hash of the last rows, of which it takes at most {@link #MAX_ROWS}. */
  long last(long rows) {
    int length = (int) Math.min(rows, MAX_ROWS);
    return prefixes[latest]
        - prefixes[Math.floorMod(latest - length, prefixes.length)] * POWERS[length];
  }
}
