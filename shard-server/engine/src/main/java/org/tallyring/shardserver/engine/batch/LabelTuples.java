package org.tallyring.shardserver.engine.batch;

import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.topology.name.LabelRules;

/**
 * Caches {@link ReceivedLabels} numbers by the contents of a label set. Each name-value pair gets a
 * small number, and a set's pairs are packed into one {@code long}, the tuple. With
 * dictionary-encoded labels, a few string lookups then resolve many sets.
 */
final class LabelTuples {

  /** Bits per label in a tuple. */
  private static final int BITS = Long.SIZE / LabelRules.MAX_LABELS;

  private static final int INITIAL_CAPACITY = 64;

  // 2^64 / golden ratio: spreads tuples over the top bits.
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private final KeyTable labels = new KeyTable("");

  /** An open-addressing table. 0 marks a free entry, because the empty set is never stored. */
  private long[] tuples = new long[INITIAL_CAPACITY];

  private int[] numbers = new int[INITIAL_CAPACITY];
  private int size;

  /** The estimated heap usage. */
  long bytes() {
    return labels.bytes() + (long) tuples.length * (Long.BYTES + Integer.BYTES);
  }

  /** Returns the 1-based number of a serialized name-value pair, assigning one if it is new. */
  int label(byte[] bytes, int length) {
    return labels.slotOfAdded(bytes, 0, length) + 1;
  }

  /**
   * Appends a label to a tuple.
   *
   * @param label a number that {@link #fits}, or 0 for none
   */
  static long with(long tuple, int label) {
    return tuple << BITS | label;
  }

  /** Whether a label can be part of a tuple. */
  static boolean fits(int label) {
    return label >>> BITS == 0;
  }

  /** Returns the label set number of a tuple, or 0 if it is not cached. */
  int numberOf(long tuple) {
    return numbers[index(tuple)];
  }

  /** Caches the label set number of a tuple, which must be absent. */
  void put(long tuple, int number) {
    if (2 * size == tuples.length) {
      grow();
    }
    int index = index(tuple);
    tuples[index] = tuple;
    numbers[index] = number;
    size++;
  }

  private void grow() {
    long[] oldTuples = tuples;
    int[] oldNumbers = numbers;
    tuples = new long[2 * oldTuples.length];
    numbers = new int[tuples.length];
    for (int i = 0; i < oldTuples.length; i++) {
      if (oldTuples[i] != 0) {
        int index = index(oldTuples[i]);
        tuples[index] = oldTuples[i];
        numbers[index] = oldNumbers[i];
      }
    }
  }

  /** Returns the index of a tuple, or of the free entry where it belongs. */
  private int index(long tuple) {
    int mask = tuples.length - 1;
    int index = (int) (tuple * SPREAD >>> Integer.SIZE) & mask;
    while (tuples[index] != tuple && tuples[index] != 0) {
      index = (index + 1) & mask;
    }
    return index;
  }
}
