package org.tallyring.client.recording;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.RecordBatch;

/**
 * The labels of a batch's rows, dictionary-encoded: each distinct set once, and a set index per
 * row. Not thread-safe.
 */
final class LabelEncoder {

  private static final int MIN_SLOTS = 32;

  /** The distinct sets; index 0 is the empty set. */
  private final List<Labels> sets = new ArrayList<>(List.of(Labels.NONE));

  /**
   * A hash table of set indexes, with open addressing and linear probing; 0 marks a free slot.
   * There can be as many sets as rows.
   */
  private int[] slots = new int[MIN_SLOTS];

  private int[] rowSets = new int[16];

  void set(int row, Labels labels) {
    if (row >= rowSets.length) {
      rowSets = Arrays.copyOf(rowSets, 2 * row);
    }
    rowSets[row] = labels.isEmpty() ? 0 : numberOf(labels);
  }

  private int numberOf(Labels labels) {
    int slot = slotOf(labels);
    if (slots[slot] == 0) {
      slots[slot] = sets.size();
      sets.add(labels);
      if (2 * sets.size() > slots.length) {
        grow();
      }
      return sets.size() - 1;
    }
    return slots[slot];
  }

  private int slotOf(Labels labels) {
    int slot = labels.hashCode() & (slots.length - 1);
    while (slots[slot] != 0 && !sets.get(slots[slot]).equals(labels)) {
      slot = (slot + 1) & (slots.length - 1);
    }
    return slot;
  }

  private void grow() {
    slots = new int[2 * slots.length];
    for (int number = 1; number < sets.size(); number++) {
      slots[slotOf(sets.get(number))] = number;
    }
  }

  Labels get(int row) {
    return sets.get(row < rowSets.length ? rowSets[row] : 0);
  }

  /** The compact encoding of the sets; null if they have too many distinct names. */
  @Nullable LabelDictionary dictionary() {
    LabelDictionary dictionary = new LabelDictionary(sets.subList(1, sets.size()));
    return dictionary.isWritable() ? dictionary : null;
  }

  /** Writes each set as a separate message. */
  void writeSets(WireFields batch) throws IOException {
    for (Labels set : sets.subList(1, sets.size())) {
      byte[] message = LabelSet.newBuilder().putAllLabels(set.toMap()).build().toByteArray();
      batch.bytes(RecordBatch.LABEL_SETS_FIELD_NUMBER, message, message.length);
    }
  }

  /** Writes the set index of each row. */
  void writeSetIndexes(WireFields batch, int rows) throws IOException {
    batch.uint32s(RecordBatch.LABEL_SET_INDEXES_FIELD_NUMBER, rowSets, rows, 0);
  }
}
