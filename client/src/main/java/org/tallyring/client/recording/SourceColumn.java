package org.tallyring.client.recording;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.SourcePart;

/** The source positions of a batch's rows, in growable arrays. Not thread-safe. */
final class SourceColumn {

  private static final int INITIAL_ROWS = 64;

  /** The parts in order of first appearance. A batch has few. */
  private final List<SourceSection> parts = new ArrayList<>(1);

  /** The positions of each part's first and last rows. */
  private long[] first = new long[1];

  private long[] last = new long[1];
  private int[] indexes = new int[INITIAL_ROWS];

  /** Each row's position, relative to the first row of its part. */
  private long[] offsets = new long[INITIAL_ROWS];

  /** Each row's ordinal; empty while all are 0. */
  private int[] ordinals = {};

  private int lastOrdinal;
  private int lastPart;

  /** Whether a location is after all others of its part. */
  boolean canAppend(SourceLocation location) {
    int part = parts.indexOf(location.part());
    return part < 0
        || location.position() > last[part]
        || (part == lastPart
            && location.position() == last[part]
            && lastOrdinal > 0
            && location.ordinal() > lastOrdinal);
  }

  void set(int row, SourceLocation location) {
    int part = parts.indexOf(location.part());
    if (part < 0) {
      part = parts.size();
      parts.add(location.part());
      if (part == first.length) {
        first = Arrays.copyOf(first, 2 * part);
        last = Arrays.copyOf(last, 2 * part);
      }
      first[part] = location.position();
    }
    last[part] = location.position();
    if (row == indexes.length) {
      indexes = Arrays.copyOf(indexes, 2 * row);
      offsets = Arrays.copyOf(offsets, 2 * row);
    }
    lastPart = part;
    lastOrdinal = location.ordinal();
    if (lastOrdinal != 0) {
      ordinals = row < ordinals.length ? ordinals : Arrays.copyOf(ordinals, indexes.length);
      ordinals[row] = lastOrdinal;
    }
    indexes[row] = part;
    offsets[row] = location.position() - first[part];
  }

  SourceLocation get(int row) {
    return new SourceLocation(
        parts.get(indexes[row]),
        first[indexes[row]] + offsets[row],
        row < ordinals.length ? ordinals[row] : 0);
  }

  int partIndex(int row) {
    return indexes[row];
  }

  void writeTo(WireFields batch, int rows, BiFunction<SourceSection, Long, SourcePart> describe)
      throws IOException {
    for (int i = 0; i < parts.size(); i++) {
      byte[] part = describe.apply(parts.get(i), first[i]).toByteArray();
      batch.bytes(RecordBatch.SOURCE_PARTS_FIELD_NUMBER, part, part.length);
    }
    if (parts.size() > 1) {
      batch.uint32s(RecordBatch.SOURCE_INDEXES_FIELD_NUMBER, indexes, rows, 0);
    }
    batch.sint64s(RecordBatch.POSITION_OFFSETS_FIELD_NUMBER, offsets, rows, 0);
    if (ordinals.length > 0) {
      batch.uint32s(RecordBatch.POSITION_ORDINALS_FIELD_NUMBER, ordinals, rows, 0);
    }
  }
}
