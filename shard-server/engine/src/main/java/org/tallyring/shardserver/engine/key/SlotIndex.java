package org.tallyring.shardserver.engine.key;

import java.util.Arrays;

/**
 * A hash index from a <em>tag</em>, 32 bits of a hash of a slot's content, to the slot. Tags can
 * collide, so the caller probes {@link #entries} and compares the contents.
 *
 * <p>Each segment uses open addressing with linear probing. An entry is one {@code long}: the tag,
 * then the slot plus one; 0 is a free entry. The tag's high bits select the segment, and its low
 * bits the position. The bits in between rule out nearly all mismatches without a comparison.
 *
 * <p>A full segment splits on one more bit of the tags. Growing reads only the entries, and stalls
 * the writer for at most {@value #MAX_SEGMENT_CAPACITY} of them (extendible hashing: Fagin,
 * Nievergelt, Pippenger and Strong, 1979).
 */
public final class SlotIndex {

  private static final int INITIAL_CAPACITY = 16;

  /** The capacity at which a full segment splits instead of growing. */
  static final int MAX_SEGMENT_CAPACITY = 1 << 13;

  /** The maximum number of tag bits that select a segment. */
  private static final int MAX_DEPTH = 16;

  /**
   * The directory, indexed by the tag's top {@link #depth} bits. Neighbours may share a segment.
   */
  private long[][] segments = {new long[INITIAL_CAPACITY]};

  /** Per directory entry: the segment's local depth, and its number of entries. */
  private int[] depths = {0};

  private int[] sizes = {0};

  private int depth;

  /** Keeps the JIT compiler from eliminating the prefetching reads. */
  @SuppressWarnings("UnusedVariable")
  private long prefetchSink;

  /** The approximate heap size. */
  public long bytes() {
    long bytes = 0;
    for (int segment = 0; segment < segments.length; segment += aliases(segment)) {
      bytes += (long) segments[segment].length * Long.BYTES;
    }
    return bytes;
  }

  /** The segment of a tag. Probe it from the tag's low bits up to the first free entry. */
  public long[] entries(int tag) {
    return segments[segmentOf(tag)];
  }

  /** The first slot with a tag, or {@link KeyTable#NO_SLOT}. */
  public int firstWith(int tag) {
    long[] entries = segments[segmentOf(tag)];
    int mask = entries.length - 1;
    for (int position = tag & mask; ; position = (position + 1) & mask) {
      long entry = entries[position];
      if (entry == 0) {
        return KeyTable.NO_SLOT;
      }
      if ((int) (entry >>> 32) == tag) {
        return (int) entry - 1;
      }
    }
  }

  /**
   * Adds a slot unless one with its tag exists.
   *
   * @return the existing slot, or {@link KeyTable#NO_SLOT} if the slot was added
   */
  public int putIfAbsent(int tag, int slot) {
    ensureCapacity(tag);
    int segment = segmentOf(tag);
    long[] entries = segments[segment];
    int mask = entries.length - 1;
    int position = tag & mask;
    while (entries[position] != 0) {
      if ((int) (entries[position] >>> 32) == tag) {
        return (int) entries[position] - 1;
      }
      position = (position + 1) & mask;
    }
    entries[position] = ((long) tag << 32) | (slot + 1);
    setSize(segment, sizes[segment] + 1);
    return KeyTable.NO_SLOT;
  }

  /** Adds a slot, whether or not there is another one with its tag. */
  public void add(int tag, int slot) {
    ensureCapacity(tag);
    int segment = segmentOf(tag);
    insert(segments[segment], ((long) tag << 32) | (slot + 1));
    setSize(segment, sizes[segment] + 1);
  }

  /** Removes a slot, which must be present under this tag. */
  public void remove(int tag, int slot) {
    int segment = segmentOf(tag);
    long[] entries = segments[segment];
    int mask = entries.length - 1;
    int hole = tag & mask;
    while ((int) entries[hole] != slot + 1) {
      hole = (hole + 1) & mask;
    }
    // Backward-shift deletion: a probe stops at a free entry, so later entries must fill the hole.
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
   * Prefetches entries; see {@link KeyStore#touch}.
   *
   * @param hashes their low 32 bits are the tags
   */
  public void touch(long[] hashes, int count) {
    long sum = 0;
    for (int i = 0; i < count; i++) {
      int tag = (int) hashes[i];
      long[] entries = segments[segmentOf(tag)];
      sum += entries[tag & (entries.length - 1)];
    }
    prefetchSink = sum;
  }

  private int segmentOf(int tag) {
    // As a long, because a depth of 0 shifts by all 32 bits.
    return (int) (Integer.toUnsignedLong(tag) >>> (Integer.SIZE - depth));
  }

  /**
   * Grows or splits a tag's segment until it is under 3/4 full, so that probes are short and end.
   */
  private void ensureCapacity(int tag) {
    int segment = segmentOf(tag);
    while (sizes[segment] >= segments[segment].length / 4 * 3) {
      if (segments[segment].length < MAX_SEGMENT_CAPACITY || depths[segment] == MAX_DEPTH) {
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
    long[] lower = new long[MAX_SEGMENT_CAPACITY];
    long[] upper = new long[MAX_SEGMENT_CAPACITY];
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

  /** The number of adjacent directory entries that share a segment. */
  private int aliases(int segment) {
    return 1 << (depth - depths[segment]);
  }

  /** The first directory entry of a segment. */
  private int firstOf(int segment) {
    return segment & -aliases(segment);
  }

  private void setSize(int segment, int newSize) {
    int first = firstOf(segment);
    Arrays.fill(sizes, first, first + aliases(segment), newSize);
  }

  private static void insert(long[] entries, long entry) {
    int mask = entries.length - 1;
    int position = (int) (entry >>> 32) & mask;
    while (entries[position] != 0) {
      position = (position + 1) & mask;
    }
    entries[position] = entry;
  }
}
