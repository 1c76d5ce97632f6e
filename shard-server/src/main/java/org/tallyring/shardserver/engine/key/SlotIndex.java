package org.tallyring.shardserver.engine.key;

import java.util.Arrays;

/**
 * Finds slots by 32 bits of a hash of what is in them, their <em>tag</em>. Different things can
 * have the same tag, so whoever looks one up goes through {@link #entries} and compares.
 *
 * <p>Open addressing with linear probing, in segments. An entry is one {@code long}: the tag, then
 * the slot plus one; 0 is a free entry. The tag's highest bits say in which segment, its low bits
 * where in it. The bits between tell nearly all different things apart before they are compared.
 *
 * <p>A segment that is full is split in two by one more bit of the tags, which are in the entries:
 * growing reads nothing else, and never stops the writer for longer than {@value #SEGMENT} entries
 * take (extendible hashing: Fagin, Nievergelt, Pippenger and Strong, 1979).
 */
public final class SlotIndex {

  private static final int INITIAL_CAPACITY = 64;

  /** How many entries a segment has before it is split. */
  static final int SEGMENT = 1 << 13;

  /** So many bits of the tag at most choose a segment; the place takes those below. */
  private static final int MAX_DEPTH = 16;

  /** By the highest {@link #depth} bits of the tag; neighbours may be one and the same. */
  private long[][] segments = {new long[INITIAL_CAPACITY]};

  /** For each segment, how many of these bits its entries have in common, and how many it has. */
  private int[] depths = {0};

  private int[] sizes = {0};

  private int depth;

  /** Keeps the compiler from leaving out reads whose values nobody needs. */
  @SuppressWarnings("UnusedVariable")
  private long touched;

  /** What the entries take, about. */
  public long bytes() {
    long bytes = 0;
    for (int segment = 0; segment < segments.length; segment += aliases(segment)) {
      bytes += (long) segments[segment].length * Long.BYTES;
    }
    return bytes;
  }

  /**
   * The entries among which those of a tag are: from the place that its low bits say, up to the
   * first free one.
   */
  public long[] entries(int tag) {
    return segments[segmentOf(tag)];
  }

  /** The first slot with a tag, or {@link KeyTable#NO_SLOT}. */
  public int firstWith(int tag) {
    long[] entries = segments[segmentOf(tag)];
    int mask = entries.length - 1;
    for (int place = tag & mask; ; place = (place + 1) & mask) {
      long entry = entries[place];
      if (entry == 0) {
        return KeyTable.NO_SLOT;
      }
      if ((int) (entry >>> 32) == tag) {
        return (int) entry - 1;
      }
    }
  }

  /**
   * Adds a slot unless there is one with its tag.
   *
   * @return that, or {@link KeyTable#NO_SLOT} if the slot was added
   */
  public int putIfAbsent(int tag, int slot) {
    makeRoom(tag);
    int segment = segmentOf(tag);
    long[] entries = segments[segment];
    int mask = entries.length - 1;
    int place = tag & mask;
    while (entries[place] != 0) {
      if ((int) (entries[place] >>> 32) == tag) {
        return (int) entries[place] - 1;
      }
      place = (place + 1) & mask;
    }
    entries[place] = ((long) tag << 32) | (slot + 1);
    setSize(segment, sizes[segment] + 1);
    return KeyTable.NO_SLOT;
  }

  /** Adds a slot, whether or not there is another one with its tag. */
  public void add(int tag, int slot) {
    makeRoom(tag);
    int segment = segmentOf(tag);
    insert(segments[segment], ((long) tag << 32) | (slot + 1));
    setSize(segment, sizes[segment] + 1);
  }

  /** Removes a slot, which must be here under this tag. */
  void remove(int tag, int slot) {
    int segment = segmentOf(tag);
    long[] entries = segments[segment];
    int mask = entries.length - 1;
    int hole = tag & mask;
    while ((int) entries[hole] != slot + 1) {
      hole = (hole + 1) & mask;
    }
    // A probe ends at a free entry, so the entries that probed past this one move up.
    for (int next = (hole + 1) & mask; entries[next] != 0; next = (next + 1) & mask) {
      int home = (int) (entries[next] >>> 32) & mask;
      if (((next - home) & mask) >= ((next - hole) & mask)) {
        entries[hole] = entries[next];
        hole = next;
      }
    }
    entries[hole] = 0;
    setSize(segment, sizes[segment] - 1);
  }

  /**
   * As {@link KeyStore#touch}.
   *
   * @param hashes whose low 32 bits are the tags
   */
  public void touch(long[] hashes, int count) {
    long sum = 0;
    for (int i = 0; i < count; i++) {
      int tag = (int) hashes[i];
      long[] entries = segments[segmentOf(tag)];
      sum += entries[tag & (entries.length - 1)];
    }
    touched = sum;
  }

  private int segmentOf(int tag) {
    // As a long, because a depth of 0 shifts by all 32 bits.
    return (int) (Integer.toUnsignedLong(tag) >>> (Integer.SIZE - depth));
  }

  /**
   * Grows or splits the segment of a tag until it is at most 3/4 full: probes stay short and end.
   */
  private void makeRoom(int tag) {
    int segment = segmentOf(tag);
    while (sizes[segment] >= segments[segment].length / 4 * 3) {
      if (segments[segment].length < SEGMENT || depths[segment] == MAX_DEPTH) {
        grow(segment);
      } else {
        split(segment);
      }
      segment = segmentOf(tag);
    }
  }

  private void grow(int segment) {
    long[] larger = new long[Math.multiplyExact(segments[segment].length, 2)];
    for (long entry : segments[segment]) {
      if (entry != 0) {
        insert(larger, entry);
      }
    }
    int first = firstOf(segment);
    Arrays.fill(segments, first, first + aliases(segment), larger);
  }

  private void split(int splitting) {
    int segment = splitting;
    if (depths[segment] == depth) {
      doubleDirectory();
      segment *= 2;
    }
    int bit = Integer.SIZE - 1 - depths[segment];
    long[] lower = new long[SEGMENT];
    long[] upper = new long[SEGMENT];
    int inUpper = 0;
    for (long entry : segments[segment]) {
      if (entry != 0) {
        boolean isUpper = (entry >>> 32 + bit & 1) != 0;
        insert(isUpper ? upper : lower, entry);
        inUpper += isUpper ? 1 : 0;
      }
    }
    int first = firstOf(segment);
    int half = aliases(segment) / 2;
    int inLower = sizes[segment] - inUpper;
    Arrays.fill(depths, first, first + 2 * half, depths[segment] + 1);
    Arrays.fill(segments, first, first + half, lower);
    Arrays.fill(segments, first + half, first + 2 * half, upper);
    Arrays.fill(sizes, first, first + half, inLower);
    Arrays.fill(sizes, first + half, first + 2 * half, inUpper);
  }

  private void doubleDirectory() {
    long[][] doubled = new long[segments.length * 2][];
    int[] doubledDepths = new int[doubled.length];
    int[] doubledSizes = new int[doubled.length];
    for (int i = 0; i < doubled.length; i++) {
      doubled[i] = segments[i / 2];
      doubledDepths[i] = depths[i / 2];
      doubledSizes[i] = sizes[i / 2];
    }
    segments = doubled;
    depths = doubledDepths;
    sizes = doubledSizes;
    depth++;
  }

  /** How many neighbours in the directory are one segment. */
  private int aliases(int segment) {
    return 1 << (depth - depths[segment]);
  }

  /** The first of them. */
  private int firstOf(int segment) {
    return segment & -aliases(segment);
  }

  private void setSize(int segment, int newSize) {
    int first = firstOf(segment);
    Arrays.fill(sizes, first, first + aliases(segment), newSize);
  }

  private static void insert(long[] entries, long entry) {
    int mask = entries.length - 1;
    int place = (int) (entry >>> 32) & mask;
    while (entries[place] != 0) {
      place = (place + 1) & mask;
    }
    entries[place] = entry;
  }
}
