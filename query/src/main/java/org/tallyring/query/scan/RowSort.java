package org.tallyring.query.scan;

import java.util.stream.IntStream;

/**
 * Sorts rows by rank with a radix sort: by value, and each run of ties by the next 8 bytes of its
 * times and keys. Most keys of a long ranking are tied, and comparing two of them takes two cache
 * misses.
 */
final class RowSort {

  private static final int MAX_INSERTION_ROWS = 24;
  private static final int FIRST_KEY_WORD = 2;

  private final RankedRows rows;
  private final int[] order;
  private final long[] words;
  private final int[] nextOrder;
  private final long[] nextWords;

  private RowSort(RankedRows rows) {
    this.rows = rows;
    order = IntStream.range(0, rows.size()).toArray();
    words = new long[order.length];
    nextOrder = new int[order.length];
    nextWords = new long[order.length];
  }

  /** The indexes of the rows in rank order. */
  static int[] of(RankedRows rows) {
    RowSort sort = new RowSort(rows);
    sort.sort(0, rows.size(), 0);
    return sort.order;
  }

  private void sort(int from, int to, int depth) {
    if (to - from <= MAX_INSERTION_ROWS) {
      insertionSort(from, to);
      return;
    }
    long differing = load(from, to, depth);
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      if ((differing >>> shift & 0xFF) != 0) {
        sortByByte(from, to, shift);
      }
    }
    for (int start = from, end = from; start < to; start = end) {
      while (end < to && words[end] == words[start]) {
        end++;
      }
      // No key contains a zero byte, so keys that are tied on a word of 0 have ended.
      if (depth < FIRST_KEY_WORD || words[start] != 0) {
        sort(start, end, depth + 1);
      }
    }
  }

  /** Returns the bits in which the words differ. */
  private long load(int from, int to, int depth) {
    long differing = 0;
    for (int i = from; i < to; i++) {
      words[i] = word(order[i], depth);
      differing |= words[i] ^ words[from];
    }
    return differing;
  }

  /** The unsigned order of a row's words is the order of the ranking. */
  private long word(int row, int depth) {
    return switch (depth) {
      case 0 -> rows.values[row] ^ (rows.plan.getAscending() ? Long.MIN_VALUE : Long.MAX_VALUE);
      case 1 -> rows.tieMillis(row) ^ Long.MIN_VALUE;
      default -> rows.keys.word(rows.slots[row], depth - FIRST_KEY_WORD);
    };
  }

  private void sortByByte(int from, int to, int shift) {
    int[] starts = new int[257];
    for (int i = from; i < to; i++) {
      starts[(int) (words[i] >>> shift & 0xFF) + 1]++;
    }
    for (int digit = 1; digit < starts.length; digit++) {
      starts[digit] += starts[digit - 1];
    }
    for (int i = from; i < to; i++) {
      int at = starts[(int) (words[i] >>> shift & 0xFF)]++;
      nextOrder[at] = order[i];
      nextWords[at] = words[i];
    }
    System.arraycopy(nextOrder, 0, order, from, to - from);
    System.arraycopy(nextWords, 0, words, from, to - from);
  }

  private void insertionSort(int from, int to) {
    for (int i = from + 1; i < to; i++) {
      int row = order[i];
      int at = i;
      for (; at > from && rows.compare(order[at - 1], row) > 0; at--) {
        order[at] = order[at - 1];
      }
      order[at] = row;
    }
  }
}
