package org.tallyring.shardserver.engine.strategy;

import com.google.common.math.LongMath;
import java.util.Arrays;

/**
 * The hits of one key in time order, with prefix sums, so that the sum of any period takes two
 * binary searches and a subtraction. Hits in the same millisecond share an entry.
 *
 * <p>A key can have 4 million entries, so they are split into blocks of at most {@value
 * #BLOCK_HITS}. Each block has its own prefix sums and the total of all earlier blocks. An in-order
 * hit is appended, a late one shifts entries only within its block, and a {@link #copy} shares the
 * unchanged blocks. Prefix sums may overflow; their differences are still correct.
 */
final class HitRun {

  private static final int BLOCK_HITS = 512;
  private static final int MIN_CAPACITY = 2;

  /** The initial capacity of a block that follows a full one. */
  private static final int NEXT_CAPACITY = 32;

  /** The heap overhead of a run or block and its two arrays, excluding their elements. */
  private static final int OBJECT_BYTES = 32 + 2 * 16;

  /** Consecutive hits and their prefix sums. */
  private static final class Block {

    /** Only a run of the same generation may mutate the block. */
    private final int generation;

    private final long[] times;
    private final long[] sums;
    private int size;

    /** The offset of the lowest prefix sum, or -1 if unknown. Only the range's writer uses it. */
    private int lowestAt = -1;

    Block(int generation, int capacity) {
      this.generation = generation;
      times = new long[capacity];
      sums = new long[capacity];
    }

    long lastMillis() {
      return times[size - 1];
    }

    long sumBefore(int offset) {
      return offset == 0 ? 0 : sums[offset - 1];
    }

    long lowestSum(int start, int end) {
      boolean whole = end - start == size;
      if (whole && lowestAt >= 0) {
        return sums[lowestAt];
      }
      int at = start;
      for (int i = start + 1; i < end; i++) {
        at = sums[i] - sums[at] < 0 ? i : at;
      }
      lowestAt = whole ? at : lowestAt;
      return sums[at];
    }
  }

  /** Incremented by each copy. Only the newest copy may be mutated. */
  private final int generation;

  // The blocks are [0, count). The first may be empty only if it is the only one.
  private Block[] blocks;
  private long[] sumsBefore;
  private int count = 1;

  /** The offset of the first retained hit in the first block. */
  private int from;

  /** The total capacity of all blocks. */
  private int capacity = MIN_CAPACITY;

  private boolean hadDecrement;

  HitRun() {
    generation = 0;
    blocks = new Block[] {new Block(0, MIN_CAPACITY)};
    sumsBefore = new long[1];
  }

  private HitRun(HitRun other) {
    generation = other.generation + 1;
    blocks = other.blocks.clone();
    sumsBefore = other.sumsBefore.clone();
    count = other.count;
    from = other.from;
    capacity = other.capacity;
    hadDecrement = other.hadDecrement;
  }

  /** A copy to mutate instead of this run, which must not change afterwards. */
  HitRun copy() {
    return new HitRun(this);
  }

  boolean isEmpty() {
    return from == blocks[0].size;
  }

  /** The approximate heap size. */
  long bytes() {
    return OBJECT_BYTES
        + (long) blocks.length * (Integer.BYTES + Long.BYTES)
        + (long) count * OBJECT_BYTES
        + (long) capacity * (Long.BYTES + Long.BYTES);
  }

  /** Adds a hit, and returns whether it created an entry. */
  boolean add(long timeMillis, long delta) {
    int index = blockOf(timeMillis);
    int offset = firstFrom(index, timeMillis);
    boolean isNew = offset == blocks[index].size || blocks[index].times[offset] != timeMillis;
    if (isNew) {
      makeRoom(index, timeMillis);
      // Making room may have split or appended a block.
      index = blockOf(timeMillis);
    }
    Block block = forWriting(index);
    block.lowestAt = -1;
    hadDecrement |= delta < 0;
    offset = firstFrom(index, timeMillis);
    if (isNew) {
      System.arraycopy(block.times, offset, block.times, offset + 1, block.size - offset);
      System.arraycopy(block.sums, offset, block.sums, offset + 1, block.size - offset);
      block.times[offset] = timeMillis;
      block.sums[offset] = block.sumBefore(offset);
      block.size++;
    }
    for (int i = offset; i < block.size; i++) {
      block.sums[i] += delta;
    }
    for (int i = index + 1; i < count; i++) {
      sumsBefore[i] += delta;
    }
    return isNew;
  }

  /** The sum over {@code [startMillis, endMillis)}. */
  long sum(long startMillis, long endMillis) {
    return sumBefore(endMillis) - sumBefore(startMillis);
  }

  /** See {@link HitLog#usage}. */
  long usage(long startMillis, long endMillis) {
    long total = sumBefore(endMillis);
    long usage = total - sumBefore(startMillis);
    int last = hadDecrement ? blockOf(endMillis) : -1;
    for (int index = blockOf(startMillis); index <= last; index++) {
      int start = firstFrom(index, startMillis);
      int end = firstFrom(index, endMillis);
      if (start < end) {
        usage = Math.max(usage, total - sumsBefore[index] - blocks[index].lowestSum(start, end));
      }
    }
    return usage;
  }

  /** See {@link HitLog#decrements}. */
  long decrements(long startMillis, long endMillis) {
    long sum = 0;
    int last = hadDecrement ? blockOf(endMillis) : -1;
    for (int index = blockOf(startMillis); index <= last; index++) {
      Block block = blocks[index];
      int end = firstFrom(index, endMillis);
      for (int i = firstFrom(index, startMillis); i < end; i++) {
        sum = LongMath.saturatedSubtract(sum, Math.min(0, block.sums[i] - block.sumBefore(i)));
      }
    }
    return sum;
  }

  private long sumBefore(long timeMillis) {
    int index = blockOf(timeMillis);
    return sumsBefore[index] + blocks[index].sumBefore(firstFrom(index, timeMillis));
  }

  /** Whether {@link #prune} would drop anything. */
  boolean hasBefore(long floorMillis) {
    return !isEmpty() && blocks[0].times[from] < floorMillis;
  }

  /** Drops the hits before a time, and returns their number. */
  int prune(long floorMillis) {
    int dropped = 0;
    int whole = 0;
    while (whole < count - 1 && blocks[whole].lastMillis() < floorMillis) {
      dropped += blocks[whole].size - (whole == 0 ? from : 0);
      capacity -= blocks[whole].times.length;
      whole++;
    }
    if (whole > 0) {
      count -= whole;
      from = 0;
      int length = count <= blocks.length / 4 ? count * 2 : blocks.length;
      blocks = Arrays.copyOf(Arrays.copyOfRange(blocks, whole, whole + count), length);
      sumsBefore = Arrays.copyOf(Arrays.copyOfRange(sumsBefore, whole, whole + count), length);
    }
    int first = firstFrom(0, floorMillis);
    dropped += first - from;
    from = first;
    int retained = blocks[0].size - from;
    int blockCapacity = blocks[0].times.length;
    // Shrinks a block that is at most 25% full, which frees at least half of it.
    if (blockCapacity > 4 * MIN_CAPACITY && retained <= blockCapacity / 4) {
      replace(0, Math.max(MIN_CAPACITY, 2 * retained));
    }
    return dropped;
  }

  /** Receives the hits of one key. */
  @FunctionalInterface
  interface Consumer {
    void accept(long timeMillis, long delta);
  }

  /** Visits all retained hits in time order. */
  void forEach(Consumer consumer) {
    for (int index = 0; index < count; index++) {
      Block block = blocks[index];
      for (int i = index == 0 ? from : 0; i < block.size; i++) {
        consumer.accept(block.times[i], block.sums[i] - block.sumBefore(i));
      }
    }
  }

  /** The last block that starts at or before a time, or the first block if none does. */
  private int blockOf(long timeMillis) {
    int low = 0;
    int high = count - 1;
    // Fast path: most hits arrive in order.
    if (high > 0 && blocks[high].times[0] <= timeMillis) {
      return high;
    }
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (blocks[middle].times[0] <= timeMillis) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /** The offset of a block's first hit at or after a time, or the block's size. */
  private int firstFrom(int index, long timeMillis) {
    Block block = blocks[index];
    int first = index == 0 ? from : 0;
    if (block.size == first || block.lastMillis() < timeMillis) {
      return block.size;
    }
    int found = Arrays.binarySearch(block.times, first, block.size, timeMillis);
    return found >= 0 ? found : -found - 1;
  }

  /** Makes room for a hit at a time, which may then belong to a different block. */
  private void makeRoom(int index, long timeMillis) {
    Block block = blocks[index];
    if (block.size < block.times.length) {
      return;
    }
    int retained = block.size - (index == 0 ? from : 0);
    if (retained < BLOCK_HITS) {
      replace(index, Math.max(MIN_CAPACITY, Math.min(BLOCK_HITS, 2 * retained)));
    } else if (index == count - 1 && block.lastMillis() < timeMillis) {
      insert(count, new Block(generation, NEXT_CAPACITY), BLOCK_HITS);
      // blockOf reads the first time of a block, so set it while the block is still empty.
      blocks[count - 1].times[0] = timeMillis;
    } else {
      split(index);
    }
  }

  private void split(int index) {
    Block whole = replace(index, BLOCK_HITS);
    int half = BLOCK_HITS / 2;
    Block second = new Block(generation, BLOCK_HITS);
    second.size = BLOCK_HITS - half;
    System.arraycopy(whole.times, half, second.times, 0, second.size);
    for (int i = 0; i < second.size; i++) {
      second.sums[i] = whole.sums[half + i] - whole.sums[half - 1];
    }
    insert(index + 1, second, half);
    whole.size = half;
  }

  /** Inserts a block after the first {@code hits} hits of the preceding block. */
  private void insert(int index, Block block, int hits) {
    if (count == blocks.length) {
      blocks = Arrays.copyOf(blocks, count * 2);
      sumsBefore = Arrays.copyOf(sumsBefore, count * 2);
    }
    System.arraycopy(blocks, index, blocks, index + 1, count - index);
    System.arraycopy(sumsBefore, index, sumsBefore, index + 1, count - index);
    blocks[index] = block;
    sumsBefore[index] = sumsBefore[index - 1] + blocks[index - 1].sumBefore(hits);
    count++;
    capacity += block.times.length;
  }

  private Block forWriting(int index) {
    Block block = blocks[index];
    return block.generation == generation ? block : replace(index, block.times.length);
  }

  /** Replaces a block with an unshared copy of its retained hits. */
  private Block replace(int index, int blockCapacity) {
    Block old = blocks[index];
    int first = index == 0 ? from : 0;
    long dropped = old.sumBefore(first);
    Block block = new Block(generation, blockCapacity);
    capacity += blockCapacity - old.times.length;
    block.size = old.size - first;
    System.arraycopy(old.times, first, block.times, 0, block.size);
    for (int i = 0; i < block.size; i++) {
      block.sums[i] = old.sums[first + i] - dropped;
    }
    blocks[index] = block;
    sumsBefore[index] += dropped;
    if (index == 0) {
      from = 0;
    }
    return block;
  }
}
