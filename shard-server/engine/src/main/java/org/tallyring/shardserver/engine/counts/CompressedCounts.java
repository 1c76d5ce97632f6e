package org.tallyring.shardserver.engine.counts;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.util.Arrays;
import org.tallyring.shardserver.engine.slot.CountSum;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/**
 * Immutable, compressed counts of a closed bucket. One array holds the slots in ascending order as
 * delta varints, each followed by its count as a zigzag varint. Most counts of a quiet bucket take
 * 2 to 4 bytes, compared with 8 in a page and 16 to 32 in a hash table.
 *
 * <p>Nearly all buckets of a range are closed and rarely written. Spans scan them, and series look
 * up single keys. A scan decodes at about memory bandwidth. A sparse index with one entry per
 * {@value #BLOCK} counts (1/8 byte per count) reduces a lookup to a binary search and half a block.
 *
 * <p>{@link #add} accepts no rows, like a full table, so the bucket switches to a writable layout.
 */
final class CompressedCounts implements ExactCounts {

  private static final int BLOCK = 64;

  static final CompressedCounts EMPTY = new CompressedCounts(new Encoder());

  private static final int MAX_ENTRY_BYTES = 5 + 10;

  private final byte[] bytes;
  private final int size;

  /** The first slot of each block, which {@link #bytes} omits. */
  private final int[] firstSlots;

  /** The offset of each block in {@link #bytes}. */
  private final int[] offsets;

  private final int highestSlot;

  private CompressedCounts(Encoder encoder) {
    bytes = Arrays.copyOf(encoder.bytes, encoder.length);
    size = encoder.size;
    int blocks = (size + BLOCK - 1) / BLOCK;
    firstSlots = Arrays.copyOf(encoder.firstSlots, blocks);
    offsets = Arrays.copyOf(encoder.offsets, blocks);
    highestSlot = encoder.lastSlot;
  }

  static CompressedCounts of(SlotCounts counts) {
    Encoder encoder = new Encoder();
    counts.forEachRising(encoder);
    return new CompressedCounts(encoder);
  }

  /**
   * Compresses pages in steps, to bound the writer's pauses. The counts must not change until it is
   * done.
   */
  static final class Compression {

    private final PagedCounts counts;
    private final Encoder encoder = new Encoder();
    private int nextPage;

    Compression(PagedCounts counts) {
      this.counts = counts;
    }

    /** Compresses about {@code limit} more counts, and returns the actual number. */
    int advance(int limit) {
      int before = encoder.size;
      while (!isDone() && encoder.size - before < limit) {
        counts.forEachRising(nextPage++, encoder);
      }
      return encoder.size - before;
    }

    boolean isDone() {
      return nextPage >= counts.pages();
    }

    /** The result, once {@link #isDone}. */
    CompressedCounts compressed() {
      return new CompressedCounts(encoder);
    }
  }

  @Override
  public int size() {
    return size;
  }

  /** The highest slot, or -1. */
  int highestSlot() {
    return highestSlot;
  }

  @Override
  public int add(int[] slots, long[] deltas, int from, int to) {
    return from;
  }

  @Override
  public long get(int slot) {
    int block = Arrays.binarySearch(firstSlots, slot);
    block = block < 0 ? -block - 2 : block;
    if (block < 0 || slot > highestSlot) {
      return 0;
    }
    Cursor cursor = new Cursor(bytes, offsets[block]);
    int at = firstSlots[block];
    for (int left = sizeOf(block); left > 0; left--) {
      long count = cursor.next();
      if (at == slot) {
        return CodedInputStream.decodeZigZag64(count);
      }
      if (at > slot || left == 1) {
        break;
      }
      at += (int) cursor.next();
    }
    return 0;
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int[] slots = new int[BLOCK];
    long[] counts = new long[BLOCK];
    int lower = 0;
    for (int block = 0; block < firstSlots.length; block++) {
      int loaded = load(block, slots, counts);
      for (int i = 0; i < loaded; i++) {
        if (counts[i] >= lowest) {
          consumer.accept(slots[i], counts[i]);
        } else {
          lower++;
        }
      }
    }
    return lower;
  }

  @Override
  public void addTo(CountSum sum, int sign) {
    int[] slots = new int[BLOCK];
    long[] counts = new long[BLOCK];
    for (int block = 0; block < firstSlots.length; block++) {
      sum.add(slots, counts, load(block, slots, counts), sign);
    }
  }

  @Override
  public CompressedCounts frozen() {
    return this;
  }

  @Override
  public long bytes() {
    return bytes.length + (long) offsets.length * (Integer.BYTES + Integer.BYTES);
  }

  private int sizeOf(int block) {
    return Math.min(BLOCK, size - block * BLOCK);
  }

  private int load(int block, int[] slots, long[] counts) {
    int loaded = sizeOf(block);
    Cursor cursor = new Cursor(bytes, offsets[block]);
    int slot = firstSlots[block];
    for (int i = 0; i < loaded; i++) {
      slot += i == 0 ? 0 : (int) cursor.next();
      slots[i] = slot;
      counts[i] = CodedInputStream.decodeZigZag64(cursor.next());
    }
    return loaded;
  }

  /** Reads consecutive varints. */
  private static final class Cursor {
    private final byte[] bytes;
    private int at;

    Cursor(byte[] bytes, int at) {
      this.bytes = bytes;
      this.at = at;
    }

    long next() {
      long value = 0;
      int shift = 0;
      byte part = bytes[at++];
      while (part < 0) {
        value |= (part & 0x7FL) << shift;
        shift += 7;
        part = bytes[at++];
      }
      return value | (long) part << shift;
    }
  }

  /** Encodes counts, which must arrive in ascending slot order. */
  private static final class Encoder implements Consumer {
    private byte[] bytes = new byte[BLOCK];
    private int length;
    private int[] firstSlots = new int[1];
    private int[] offsets = new int[1];
    private int size;
    private int lastSlot = -1;

    @Override
    public void accept(int slot, long count) {
      if (bytes.length - length < MAX_ENTRY_BYTES) {
        bytes = Arrays.copyOf(bytes, bytes.length * 2);
      }
      if (size % BLOCK == 0) {
        begin(size / BLOCK, slot);
      } else {
        write(slot - lastSlot);
      }
      write(CodedOutputStream.encodeZigZag64(count));
      lastSlot = slot;
      size++;
    }

    private void begin(int block, int slot) {
      if (block == offsets.length) {
        firstSlots = Arrays.copyOf(firstSlots, block * 2);
        offsets = Arrays.copyOf(offsets, block * 2);
      }
      firstSlots[block] = slot;
      offsets[block] = length;
    }

    private void write(long value) {
      long left = value;
      while ((left & ~0x7FL) != 0) {
        bytes[length++] = (byte) (left | 0x80);
        left >>>= 7;
      }
      bytes[length++] = (byte) left;
    }
  }
}
