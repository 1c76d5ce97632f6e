package org.tallyring.shardserver.engine.batch;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/**
 * Checks that the columns of a batch fit together, so that reading its rows stays within bounds.
 * Unsigned lengths and indexes can be negative in Java.
 */
final class ColumnShapes {

  private ColumnShapes() {}

  static @Nullable BatchViolation violation(BatchColumns columns) {
    int rows = columns.rows();
    if (rows < 1 || rows > BatchValidator.MAX_ROWS) {
      return BatchViolation.of(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "key_lengths",
          "key_lengths: " + rows + " rows (expected: 1.." + BatchValidator.MAX_ROWS + ")");
    }
    if (columns.metricCount() == 0) {
      return badBatch("metrics", "0 elements", "at least 1");
    }
    BatchViolation column = columnViolation("metric_indexes", columns.metricIndexes.size(), rows);
    if (column == null) {
      column = columnViolation("deltas", columns.deltas.size(), rows);
    }
    if (column == null) {
      column = columnViolation("time_offsets_millis", columns.timeOffsetsMillis.size(), rows);
    }
    if (column == null) {
      column = columnViolation("user_lengths", columns.userLengths.size(), rows);
    }
    if (column == null) {
      column = columnViolation("event_id_lengths", columns.eventIdLengths.size(), rows);
    }
    if (column == null) {
      column = columnViolation("repeats", columns.repeats.size(), rows);
    }
    if (column == null) {
      column = columnViolation("source_indexes", columns.sourceIndexes.size(), rows);
    }
    if (column == null) {
      column = columnViolation("position_offsets", columns.positionOffsets.size(), rows);
    }
    if (column == null) {
      column = columnViolation("label_set_indexes", columns.labelSetIndexes.size(), rows);
    }
    return column == null ? elementViolation(columns) : column;
  }

  private static @Nullable BatchViolation columnViolation(String column, int elements, int rows) {
    return elements == 0 || elements == rows
        ? null
        : badBatch(column, elements + " elements", "none, or one for each of " + rows + " rows");
  }

  /** Checks the lengths and indexes that could cause an out-of-bounds read. */
  private static @Nullable BatchViolation elementViolation(BatchColumns columns) {
    BatchViolation bytes = bytesViolation("keys", columns.keys, "key_lengths", columns.keyLengths);
    if (bytes == null) {
      bytes = bytesViolation("users", columns.users, "user_lengths", columns.userLengths);
    }
    if (bytes == null) {
      bytes =
          bytesViolation("event_ids", columns.eventIds, "event_id_lengths", columns.eventIdLengths);
    }
    if (bytes != null) {
      return bytes;
    }
    long withoutKey = columns.keyRows.isEmpty() ? 0 : columns.keyLengths.count(0);
    if (columns.keyRows.size() != withoutKey) {
      return badBatch(
          "key_rows",
          columns.keyRows.size() + " elements",
          "one for each of " + withoutKey + " rows whose key has length 0");
    }
    if (!columns.hasValidLabelSets()) {
      return badBatch(
          "label_set_values",
          "inconsistent with label_values",
          "per set, one element for each of 1 to 4 label_names: 0 or a"
              + " 1-based index into label_values, each of at most "
              + LabelRules.MAX_LENGTH
              + " bytes");
    }
    int metrics = columns.metricCount();
    for (int row = 0; row < columns.metricIndexes.size(); row++) {
      int index = columns.metricIndex(row);
      if (index < 0 || index >= metrics) {
        return badBatch(
            "metric_indexes[" + row + "]", Integer.toUnsignedString(index), "0.." + (metrics - 1));
      }
    }
    for (int row = 0; row < columns.labelSetIndexes.size(); row++) {
      int index = columns.labelSet(row);
      if (index < 0 || index > columns.labelSets()) {
        return badBatch(
            "label_set_indexes[" + row + "]",
            Integer.toUnsignedString(index),
            "0.." + columns.labelSets());
      }
    }
    boolean hasPositions = PositionColumn.isIn(columns);
    for (int row = 0; row < columns.repeats.size(); row++) {
      int repeats = columns.repeats.get(row);
      boolean singleIncrement = hasPositions || columns.eventIdLength(row) > 0;
      int maxRepeats = singleIncrement ? 1 : BatchColumns.MAX_REPEATS;
      if (repeats < 1 || repeats > maxRepeats) {
        return badBatch(
            "repeats[" + row + "]",
            Integer.toUnsignedString(repeats),
            "1.." + BatchColumns.MAX_REPEATS + ", and 1 with an event id or a position");
      }
    }
    return hasPositions ? positionViolation(columns) : null;
  }

  /** Positions must increase within a part, or their rows would be mistaken for duplicates. */
  private static @Nullable BatchViolation positionViolation(BatchColumns columns) {
    List<SourcePart> parts = columns.sourceParts();
    for (int i = 0; i < parts.size(); i++) {
      String field = "source_parts[" + i + "]";
      String name = nameViolation(field + ".source", parts.get(i).getSource());
      name = name == null ? nameViolation(field + ".part", parts.get(i).getPart()) : name;
      if (name != null) {
        return BatchViolation.of(ErrorReason.ERROR_REASON_BAD_BATCH, field, name);
      }
    }
    long[] highest = new long[parts.size()];
    Arrays.fill(highest, SourcePositions.NOTHING);
    for (int row = 0; row < columns.rows(); row++) {
      int index = columns.sourceIndex(row);
      if (index < 0 || index >= highest.length) {
        return badBatch(
            "source_indexes[" + row + "]",
            Integer.toUnsignedString(index),
            "0.." + (highest.length - 1));
      }
      long position = PositionColumn.position(columns, row);
      if (position <= highest[index]) {
        return badBatch(
            "position_offsets[" + row + "]",
            "position " + position,
            "higher than " + highest[index] + ", because positions increase within a part");
      }
      highest[index] = position;
    }
    return null;
  }

  private static @Nullable String nameViolation(String field, String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    return KeyRules.violation(field, bytes, 0, bytes.length);
  }

  private static @Nullable BatchViolation bytesViolation(
      String field, BatchColumns.Slice bytes, String lengthsField, IntColumn lengths) {
    long sum = lengths.sum();
    return sum == bytes.size()
        ? null
        : badBatch(field, bytes.size() + " bytes", sum + ", the sum of " + lengthsField);
  }

  static BatchViolation badBatch(String field, String value, String rule) {
    return BatchViolation.of(
        ErrorReason.ERROR_REASON_BAD_BATCH,
        field,
        field + ": " + value + " (expected: " + rule + ")");
  }
}
