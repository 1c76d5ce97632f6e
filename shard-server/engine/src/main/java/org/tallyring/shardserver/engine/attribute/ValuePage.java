package org.tallyring.shardserver.engine.attribute;

import com.google.common.primitives.Ints;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The values of consecutive ids, as {@link ValueBytes}. Only the range's writer changes a page, and
 * only until it is frozen. Any thread may then read it.
 */
final class ValuePage {
  static final int BITS = 12;
  static final int IDS = 1 << BITS;

  /** Never changed. */
  static final ValuePage EMPTY = new ValuePage(new byte[0][]);

  /** A list has at most 16 elements of 1,025 bytes, so the start of each fits into 16 bits. */
  private static final int START_BITS = 16;

  private byte[] @Nullable [] values;

  /**
   * All elements in the order of their bytes, each as its value's offset and its start there.
   * Threads that build it at once get equal results.
   */
  private volatile int @Nullable [] elements;

  private ValuePage(byte[] @Nullable [] values) {
    this.values = values;
  }

  ValuePage copy() {
    return new ValuePage(values.clone());
  }

  byte[] get(int offset) {
    byte[] value = offset < values.length ? values[offset] : null;
    return value == null ? ValueBytes.NONE : value;
  }

  void set(int offset, byte[] value) {
    if (offset >= values.length) {
      values = Arrays.copyOf(values, Math.max(4, 2 * Integer.highestOneBit(offset)));
    }
    values[offset] = value;
  }

  /** Visits the offsets of the values with an element that is some bytes, or starts with them. */
  void find(byte[] wanted, boolean asPrefix, IntConsumer visitor) {
    int[] order = index();
    int at = 0;
    for (int end = order.length; at < end; ) {
      int middle = (at + end) >>> 1;
      if (compare(order[middle], wanted, 0, wanted.length, asPrefix) < 0) {
        at = middle + 1;
      } else {
        end = middle;
      }
    }
    while (at < order.length && compare(order[at], wanted, 0, wanted.length, asPrefix) == 0) {
      visitor.accept(order[at++] >>> START_BITS);
    }
  }

  private int compare(int element, byte[] other, int from, int to, boolean asPrefix) {
    byte[] value = get(element >>> START_BITS);
    int start = (char) element;
    int end = ValueBytes.endOf(value, start);
    return Arrays.compareUnsigned(
        value, start, asPrefix ? Math.min(end, start + to - from) : end, other, from, to);
  }

  private int compare(int element, int other) {
    byte[] value = get(other >>> START_BITS);
    int start = (char) other;
    return compare(element, value, start, ValueBytes.endOf(value, start), /* asPrefix= */ false);
  }

  private int[] index() {
    int[] order = elements;
    if (order == null) {
      List<Integer> all = new ArrayList<>();
      for (int offset = 0; offset < values.length; offset++) {
        byte[] value = get(offset);
        for (int start = 0; start < value.length; start = ValueBytes.endOf(value, start) + 1) {
          all.add(offset << START_BITS | start);
        }
      }
      all.sort(this::compare);
      order = Ints.toArray(all);
      elements = order;
    }
    return order;
  }
}
