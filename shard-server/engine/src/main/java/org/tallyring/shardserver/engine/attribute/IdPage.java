package org.tallyring.shardserver.engine.attribute;

import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The ids of one attribute's values for consecutive slots. An id takes 2 bytes while the page has
 * none above 65,535, and its place in the index another 2. Only the range's writer changes a page,
 * and only until it is frozen. Any thread may then read it.
 */
final class IdPage {
  static final int BITS = 13;
  static final int SLOTS = 1 << BITS;

  /** Never changed. */
  static final IdPage EMPTY = new IdPage(new char[0], null);

  private static final int OBJECT_BYTES = 80;

  private char[] low;
  private char @Nullable [] high;

  /** The offsets in the order of their ids. Threads that build it at once get equal results. */
  private volatile char @Nullable [] byId;

  private IdPage(char[] low, char @Nullable [] high) {
    this.low = low;
    this.high = high;
  }

  IdPage copy() {
    return new IdPage(low.clone(), high == null ? null : high.clone());
  }

  int get(int offset) {
    return offset >= low.length
        ? 0
        : high == null ? low[offset] : high[offset] << Character.SIZE | low[offset];
  }

  void set(int offset, int id) {
    if (offset >= low.length) {
      // By doubling, so that a small namespace costs little.
      low = Arrays.copyOf(low, Math.max(16, 2 * Integer.highestOneBit(offset)));
      high = high == null ? null : Arrays.copyOf(high, low.length);
    }
    if (high == null && id > Character.MAX_VALUE) {
      high = new char[low.length];
    }
    low[offset] = (char) id;
    if (high != null) {
      high[offset] = (char) (id >>> Character.SIZE);
    }
  }

  /** The heap size, with the index whether or not it is built. */
  long bytes() {
    return low.length == 0
        ? 0
        : OBJECT_BYTES + (high == null ? 2L : 3L) * Character.BYTES * low.length;
  }

  /**
   * Visits the offsets that have one of some ids, in any order.
   *
   * @param listed the same ids, ascending
   */
  void forEachWith(BitSet ids, int[] listed, IntConsumer visitor) {
    if (listed.length * BITS > low.length) {
      for (int offset = 0; offset < low.length; offset++) {
        if (ids.get(get(offset))) {
          visitor.accept(offset);
        }
      }
      return;
    }
    char[] order = index();
    int at = 0;
    for (int id : listed) {
      for (int end = order.length; at < end; ) {
        int middle = (at + end) >>> 1;
        if (get(order[middle]) < id) {
          at = middle + 1;
        } else {
          end = middle;
        }
      }
      while (at < order.length && get(order[at]) == id) {
        visitor.accept(order[at++]);
      }
    }
  }

  private char[] index() {
    char[] order = byId;
    if (order == null) {
      long[] pairs = new long[low.length];
      Arrays.setAll(pairs, offset -> (long) get(offset) << Character.SIZE | offset);
      Arrays.sort(pairs);
      order = new char[pairs.length];
      for (int i = 0; i < order.length; i++) {
        order[i] = (char) pairs[i];
      }
      byId = order;
    }
    return order;
  }
}
