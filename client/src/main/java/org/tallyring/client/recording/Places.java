package org.tallyring.client.recording;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.tallyring.proto.v1.RecordBatch;

/** The places of a batch's rows, in growing arrays. Not thread-safe. */
final class Places {

  private static final int FIRST_ROWS = 64;

  /** The parts in the order of their first rows; a batch has few. */
  private final List<SourceSection> parts = new ArrayList<>(1);

  /** For each part the position of its first row, and of its last one. */
  private long[] first = new long[1];

  private long[] last = new long[1];
  private int[] indexes = new int[FIRST_ROWS];

  /** For each row its position, less that of the first row of its part. */
  private long[] offsets = new long[FIRST_ROWS];

  /** Whether a place lies behind all others of its part. */
  boolean goOnWith(Place place) {
    int part = parts.indexOf(place.part());
    return part < 0 || place.position() > last[part];
  }

  void set(int row, Place place) {
    int part = parts.indexOf(place.part());
    if (part < 0) {
      part = parts.size();
      parts.add(place.part());
      if (part == first.length) {
        first = Arrays.copyOf(first, 2 * part);
        last = Arrays.copyOf(last, 2 * part);
      }
      first[part] = place.position();
    }
    last[part] = place.position();
    if (row == indexes.length) {
      indexes = Arrays.copyOf(indexes, 2 * row);
      offsets = Arrays.copyOf(offsets, 2 * row);
    }
    indexes[row] = part;
    offsets[row] = place.position() - first[part];
  }

  Place get(int row) {
    return new Place(parts.get(indexes[row]), first[indexes[row]] + offsets[row]);
  }

  void writeTo(WireFields batch, int rows) throws IOException {
    for (int i = 0; i < parts.size(); i++) {
      byte[] part =
          parts.get(i).identity().toBuilder().setBasePosition(first[i]).build().toByteArray();
      batch.bytes(RecordBatch.SOURCE_PARTS_FIELD_NUMBER, part, part.length);
    }
    if (parts.size() > 1) {
      batch.uint32s(RecordBatch.SOURCE_INDEXES_FIELD_NUMBER, indexes, rows, 0);
    }
    batch.sint64s(RecordBatch.POSITION_OFFSETS_FIELD_NUMBER, offsets, rows, 0);
  }
}
