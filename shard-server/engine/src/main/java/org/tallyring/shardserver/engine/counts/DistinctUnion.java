package org.tallyring.shardserver.engine.counts;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.tallyring.shardserver.engine.strategy.UserSketch;

/**
 * Distinct-user counts over several buckets. Reading one count unions a sketch from each bucket.
 */
public final class DistinctUnion implements SlotCounts {

  private final int log2Registers;
  private final List<DistinctCounts> buckets;

  public DistinctUnion(int log2Registers, List<DistinctCounts> buckets) {
    this.log2Registers = log2Registers;
    this.buckets = buckets;
  }

  @Override
  public long get(int slot) {
    List<UserSketch> sketches = new ArrayList<>(buckets.size());
    for (DistinctCounts bucket : buckets) {
      UserSketch sketch = bucket.sketch(slot);
      if (sketch != null) {
        sketches.add(sketch);
      }
    }
    return UserSketch.users(log2Registers, sketches);
  }

  @Override
  public int forEach(long lowest, Consumer consumer) {
    TreeSet<Integer> slots = new TreeSet<>();
    buckets.forEach(bucket -> bucket.forEachSketch((slot, sketch) -> slots.add(slot)));
    int lower = 0;
    for (int slot : slots) {
      long users = get(slot);
      if (users >= lowest) {
        consumer.accept(slot, users);
      } else {
        lower++;
      }
    }
    return lower;
  }

  /** Returns 0: the sketches belong to the buckets. */
  @Override
  public long bytes() {
    return 0;
  }
}
