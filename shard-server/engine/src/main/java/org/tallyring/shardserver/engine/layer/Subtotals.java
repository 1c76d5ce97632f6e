package org.tallyring.shardserver.engine.layer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import org.tallyring.shardserver.history.HistoryException;

/**
 * Sums the cells of a layer by label combination, so that a total by label reads no cell. Part of
 * the storage format: for each combination that has cells, its number as a varint and its sum as a
 * zigzag varint.
 */
final class Subtotals {

  private static final int MAX_COMBINATIONS = 1 << 16;

  /** With fewer cells per combination, subtotals cost more disk than they save in reads. */
  private static final int MIN_CELLS_PER_COMBINATION = 16;

  private final BitSet present = new BitSet();
  private long[] sums = {};
  private long cells;
  private boolean tooManyCombinations;

  void add(CellBlock block) {
    cells += block.size;
    for (int i = 0; i < block.size && !tooManyCombinations; i++) {
      int combination = block.combinations[i];
      if (combination >= MAX_COMBINATIONS) {
        tooManyCombinations = true;
        return;
      }
      if (combination >= sums.length) {
        sums = Arrays.copyOf(sums, 2 * combination + 1);
      }
      present.set(combination);
      sums[combination] = RunningTotal.add(sums[combination], block.counts[i]);
    }
  }

  /** The encoded subtotals; empty if the layer has no labels, or if a scan must replace them. */
  byte[] encode() {
    if (tooManyCombinations
        || present.length() <= 1
        || cells < (long) MIN_CELLS_PER_COMBINATION * present.cardinality()
        || Arrays.stream(sums).anyMatch(sum -> sum == RunningTotal.UNKNOWN)) {
      return new byte[0];
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream output = CodedOutputStream.newInstance(bytes);
    try {
      for (int combination : present.stream().toArray()) {
        output.writeUInt32NoTag(combination);
        output.writeSInt64NoTag(sums[combination]);
      }
      output.flush();
    } catch (IOException e) {
      throw new AssertionError("writing to memory cannot fail", e);
    }
    return bytes.toByteArray();
  }

  /** Visits encoded subtotals as cells of slot 0. */
  static void forEach(byte[] encoded, Layer.CellConsumer consumer) {
    CodedInputStream input = CodedInputStream.newInstance(encoded);
    try {
      while (!input.isAtEnd()) {
        consumer.accept(0, input.readUInt32(), input.readSInt64());
      }
    } catch (IOException e) {
      throw new HistoryException("the subtotals of a history file are corrupt", e);
    }
  }
}
