package org.tallyring.query.scan;

import com.carrotsearch.hppc.IntLongHashMap;
import com.carrotsearch.hppc.cursors.IntLongCursor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Sums by slot, whose memory and work follow the slots that are used. Not thread-safe. */
final class SlotSums {

  /** An array is faster than a hash table once one in this many slots is used. */
  private static final int DENSE_DIVISOR = 32;

  private final int keys;
  private final IntLongHashMap sparse = new IntLongHashMap();
  private long @Nullable [] dense;

  SlotSums(int keys) {
    this.keys = keys;
  }

  void add(int slot, long delta) {
    if (dense != null) {
      dense[slot] += delta;
      return;
    }
    sparse.addTo(slot, delta);
    if (sparse.size() > keys / DENSE_DIVISOR) {
      dense = new long[keys];
      for (IntLongCursor each : sparse) {
        dense[each.key] = each.value;
      }
      sparse.release();
    }
  }

  long get(int slot) {
    return dense == null ? sparse.get(slot) : dense[slot];
  }

  /** Ascending slots, among which are all whose sum is not 0. */
  int[] slots() {
    long[] sums = dense;
    if (sums == null) {
      int[] slots = sparse.keys().toArray();
      Arrays.sort(slots);
      return slots;
    }
    int size = 0;
    for (long sum : sums) {
      size += sum == 0 ? 0 : 1;
    }
    int[] slots = new int[size];
    for (int slot = 0, next = 0; next < size; slot++) {
      slots[next] = slot;
      next += sums[slot] == 0 ? 0 : 1;
    }
    return slots;
  }
}
