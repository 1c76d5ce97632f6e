package org.tallyring.shardserver.engine.attribute;

import com.google.common.primitives.Ints;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.AttributeRules;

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

  /** Below every other byte of a value, because values have no control characters. */
  private static final int SEPARATOR_WEIGHT = 1;

  private byte[] @Nullable [] values;

  /**
   * All elements in the order of their paths, each as its value's offset and its start there.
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

  /**
   * Visits the offsets of the values with an element that is a valid string.
   *
   * @param subtree whether the paths below it match too
   */
  void find(byte[] wanted, boolean subtree, IntConsumer visitor) {
    int[] order = index();
    int at = 0;
    for (int end = order.length; at < end; ) {
      int middle = (at + end) >>> 1;
      if (compare(order[middle], wanted, 0) < 0) {
        at = middle + 1;
      } else {
        end = middle;
      }
    }
    while (at < order.length && matches(order[at], wanted, subtree)) {
      visitor.accept(order[at++] >>> START_BITS);
    }
  }

  private boolean matches(int element, byte[] wanted, boolean subtree) {
    byte[] value = get(element >>> START_BITS);
    int start = (char) element;
    int end = start + wanted.length;
    return end <= value.length
        && Arrays.equals(value, start, end, wanted, 0, wanted.length)
        && weight(value, end) <= (subtree ? SEPARATOR_WEIGHT : 0);
  }

  /** Compares the rest of an element's value with the rest of other bytes. */
  private int compare(int element, byte[] other, int from) {
    byte[] value = get(element >>> START_BITS);
    int start = (char) element;
    int common = Arrays.mismatch(value, start, value.length, other, from, other.length);
    return common < 0 ? 0 : weight(value, start + common) - weight(other, from + common);
  }

  /** The end of an element sorts first, and then the separator, so that a subtree is one run. */
  private static int weight(byte[] bytes, int at) {
    if (at == bytes.length) {
      return -1;
    }
    return bytes[at] == AttributeRules.SEPARATOR ? SEPARATOR_WEIGHT : bytes[at] & 0xFF;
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
      all.sort((one, other) -> compare(one, get(other >>> START_BITS), (char) other.intValue()));
      order = Ints.toArray(all);
      elements = order;
    }
    return order;
  }
}
