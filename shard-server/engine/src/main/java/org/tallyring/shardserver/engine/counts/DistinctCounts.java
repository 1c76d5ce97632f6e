package org.tallyring.shardserver.engine.counts;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.strategy.FreezableTree;
import org.tallyring.shardserver.engine.strategy.UserSketch;

/**
 * Distinct-user counts, with one sketch per slot. They are not additive across buckets; see {@link
 * DistinctUnion}.
 */
public final class DistinctCounts implements SlotCounts {

  private final int log2Registers;
  private final FreezableTree<UserSketch> sketches;
  private long sketchBytes;

  DistinctCounts(int log2Registers) {
    this.log2Registers = log2Registers;
    this.sketches = new FreezableTree<>(UserSketch::copy);
  }

  private DistinctCounts(DistinctCounts other) {
    log2Registers = other.log2Registers;
    sketches = other.sketches.frozen();
    sketchBytes = other.sketchBytes;
  }

  /** A view that later changes do not affect. Any thread may read it. */
  public DistinctCounts frozen() {
    return new DistinctCounts(this);
  }

  public int log2Registers() {
    return log2Registers;
  }

  /** Adds the users of rows, skipping corrections and rows without a user. */
  void add(RowBlock rows, int from, int to) {
    for (int i = from; i < to; i++) {
      if (rows.addsUser(i)) {
        UserSketch sketch = sketches.get(rows.slots[i]);
        sketchBytes -= sketch == null ? 0 : sketch.bytes();
        sketch = sketches.forWriting(rows.slots[i], () -> new UserSketch(log2Registers));
        sketch.add(rows.user(i));
        sketchBytes += sketch.bytes();
      }
    }
  }

  /** The sketch of a slot, or null. */
  public @Nullable UserSketch sketch(int slot) {
    return sketches.get(slot);
  }

  /** Visits all sketches in ascending slot order. */
  public void forEachSketch(FreezableTree.Consumer<UserSketch> consumer) {
    sketches.forEach(consumer);
  }

  public void restore(int slot, UserSketch sketch) {
    UserSketch before = sketches.get(slot);
    sketchBytes += sketch.bytes() - (before == null ? 0 : before.bytes());
    sketches.put(slot, sketch);
  }

  /**
   * Removes the sketches of some slots.
   *
   * @param listed the same slots
   */
  void remove(BitSet slots, int[] listed) {
    IntStream.Builder present = IntStream.builder();
    if (listed.length > sketches.size()) {
      sketches.forEach((slot, sketch) -> present.add(slot));
    } else {
      Arrays.stream(listed).forEach(present);
    }
    for (int slot : present.build().filter(slots::get).toArray()) {
      UserSketch sketch = sketches.get(slot);
      sketchBytes -= sketch == null ? 0 : sketch.bytes();
      sketches.remove(slot);
    }
  }

  @Override
  public long get(int slot) {
    UserSketch sketch = sketches.get(slot);
    return sketch == null ? 0 : sketch.users();
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    int[] lower = new int[1];
    sketches.forEach(
        (slot, sketch) -> {
          long users = sketch.users();
          if (users >= lowest) {
            consumer.accept(slot, users);
          } else {
            lower[0]++;
          }
        });
    return lower[0];
  }

  /** Every sketch has at least one user, so none has a count of 0. */
  @Override
  public int size() {
    return sketches.size();
  }

  @Override
  public long bytes() {
    return sketches.bytes() + sketchBytes;
  }
}
