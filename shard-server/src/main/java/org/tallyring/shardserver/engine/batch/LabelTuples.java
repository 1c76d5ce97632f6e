package org.tallyring.shardserver.engine.batch;

import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.topology.name.LabelRules;

/**
 * Finds the {@link ReceivedLabels numbers} of sets by what they consist of: each label with its
 * value has a small number here, and those of a set are one {@code long}. Batches name labels and
 * values once, so that few texts are looked at for many sets.
 */
final class LabelTuples {

  /** For each label. */
  private static final int BITS = Long.SIZE / LabelRules.MAX_LABELS;

  private static final int FIRST_CAPACITY = 64;

  // 2^64 / golden ratio: spreads tuples over the top bits.
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private final KeyTable labels = new KeyTable("");

  /** Open addressing; 0 is a free place, since a set of no labels is not kept. */
  private long[] tuples = new long[FIRST_CAPACITY];

  private int[] numbers = new int[FIRST_CAPACITY];
  private int size;

  /** What all of it takes, about. */
  long bytes() {
    return labels.bytes() + (long) tuples.length * (Long.BYTES + Integer.BYTES);
  }

  /** The number of a label with a value, from 1 on, given where both are in a form of their own. */
  int label(byte[] bytes, int length) {
    return labels.slotOfAdded(bytes, 0, length) + 1;
  }

  /**
   * A tuple with one more label.
   *
   * @param label which {@link #fits}; 0 for none
   */
  static long with(long tuple, int label) {
    return tuple << BITS | label;
  }

  /** Whether a label can be part of a tuple. */
  static boolean fits(int label) {
    return label >>> BITS == 0;
  }

  /** The number of the set that is a tuple; 0 if nobody said. */
  int numberOf(long tuple) {
    return numbers[place(tuple)];
  }

  /** Says what number the set has that is a tuple, for which there was none. */
  void put(long tuple, int number) {
    if (2 * size == tuples.length) {
      grow();
    }
    int place = place(tuple);
    tuples[place] = tuple;
    numbers[place] = number;
    size++;
  }

  private void grow() {
    long[] before = tuples;
    int[] numbersBefore = numbers;
    tuples = new long[2 * before.length];
    numbers = new int[tuples.length];
    for (int i = 0; i < before.length; i++) {
      if (before[i] != 0) {
        int place = place(before[i]);
        tuples[place] = before[i];
        numbers[place] = numbersBefore[i];
      }
    }
  }

  /** The place of a tuple, or the free one where it would go. */
  private int place(long tuple) {
    int mask = tuples.length - 1;
    int place = (int) (tuple * SPREAD >>> Integer.SIZE) & mask;
    while (tuples[place] != tuple && tuples[place] != 0) {
      place = (place + 1) & mask;
    }
    return place;
  }
}
