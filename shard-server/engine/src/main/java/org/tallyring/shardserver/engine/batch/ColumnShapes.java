package org.tallyring.shardserver.engine.batch;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.deduplication.RowPosition;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.name.LabelRules;

/**
 * Checks that the columns of a batch fit together, so that reading its rows stays within bounds.
 * Unsigned lengths and indexes can be negative in Java.
 */
final class ColumnShapes {

  private static final List<String> OPTIONAL_COLUMNS =
      List.of(
          "metric_indexes",
          "deltas",
          "time_offsets_millis",
          "user_lengths",
          "event_id_lengths",
          "repeats",
          "source_indexes",
          "position_offsets",
          "label_set_indexes",
          "values",
          "quota_indexes",
          "position_ordinals",
          "sample_weights");

  private ColumnShapes() {}

  static @Nullable BatchViolation violation(BatchColumns columns) {
    int rows = columns.rows();
    BatchViolation origins = OriginShapes.violation(columns);
    if (origins != null || (rows == 0 && columns.recovered != null)) {
      return origins;
    }
    if (rows < 1 || rows > BatchValidator.MAX_ROWS) {
      return BatchViolation.of(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "key_lengths",
          "key_lengths: " + rows + " rows (expected: 1.." + BatchValidator.MAX_ROWS + ")");
    }
    if (columns.metricCount() == 0) {
      return badBatch("metrics", "0 elements", "at least 1");
    }
    if (columns.hasResults() && rows > BatchValidator.MAX_ROWS_WITH_RESULTS) {
      return BatchViolation.of(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "key_lengths",
          "key_lengths: "
              + rows
              + " rows (expected: at most "
              + BatchValidator.MAX_ROWS_WITH_RESULTS
              + ", with counts or quotas)");
    }
    int[] sizes = {
      columns.metricIndexes.size(),
      columns.deltas.size(),
      columns.timeOffsetsMillis.size(),
      columns.userLengths.size(),
      columns.eventIdLengths.size(),
      columns.repeats.size(),
      columns.sourceIndexes.size(),
      columns.positionOffsets.size(),
      columns.labelColumn.labelSetIndexes.size(),
      columns.values.size(),
      columns.quotaIndexes.size(),
      columns.positionOrdinals.size(),
      columns.sampleWeights.size()
    };
    for (int i = 0; i < sizes.length; i++) {
      if (sizes[i] != 0 && sizes[i] != rows) {
        return badBatch(
            OPTIONAL_COLUMNS.get(i),
            sizes[i] + " elements",
            "none, or one for each of " + rows + " rows");
      }
    }
    return elementViolation(columns);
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
    if (!columns.labelColumn.hasValidLabelSets()) {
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
    for (int row = 0; row < columns.labelColumn.labelSetIndexes.size(); row++) {
      int index = columns.labelColumn.labelSet(row);
      if (index < 0 || index > columns.labelColumn.labelSets()) {
        return badBatch(
            "label_set_indexes[" + row + "]",
            Integer.toUnsignedString(index),
            "0.." + columns.labelColumn.labelSets());
      }
    }
    for (int row = 0; row < columns.quotaIndexes.size(); row++) {
      int index = columns.quotaIndexes.get(row);
      if (index < 0 || index > columns.quotas.size()) {
        return badBatch(
            "quota_indexes[" + row + "]",
            Integer.toUnsignedString(index),
            "0.." + columns.quotas.size());
      }
    }
    boolean hasPositions = PositionColumn.isIn(columns);
    for (int row = 0; row < columns.repeats.size(); row++) {
      int repeats = columns.repeats.get(row);
      if (columns.isJoined(row) && !canJoin(columns, row)) {
        return badBatch(
            "repeats[" + row + "]",
            "0",
            "a row with the key and position of the previous one, another metric, and no event id or quota");
      }
      boolean singleIncrement =
          hasPositions
              || columns.eventIdLength(row) > 0
              || columns.isFromValues(row)
              || columns.sampleWeight(row) != 1
              || columns.isJoined(row + 1);
      int maxRepeats = singleIncrement ? 1 : BatchColumns.MAX_REPEATS;
      if (repeats < 1 || repeats > maxRepeats) {
        return badBatch(
            "repeats[" + row + "]",
            Integer.toUnsignedString(repeats),
            "1.."
                + BatchColumns.MAX_REPEATS
                + ", and 1 with an event id, a position, a value, a sample weight or a quota");
      }
    }
    return hasPositions ? positionViolation(columns) : null;
  }

  private static boolean canJoin(BatchColumns columns, int row) {
    if (row == 0
        || columns.eventIdLength(row) > 0
        || !columns.key(row).equals(columns.key(row - 1))) {
      return false;
    }
    int other = row;
    do {
      other--;
      if (other < 0
          || row - other >= Limits.AMOUNTS
          || columns
              .metric(columns.metricIndex(other))
              .equals(columns.metric(columns.metricIndex(row)))) {
        return false;
      }
    } while (columns.isJoined(other));
    return columns.quota(row) == null
        && columns.quota(other) == null
        && columns.sourceIndex(row) == columns.sourceIndex(other)
        && columns.positionOffsets.get(row, 0) == columns.positionOffsets.get(other, 0)
        && columns.positionOrdinals.get(row, 0) == columns.positionOrdinals.get(other, 0);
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
    RowPosition[] highest = new RowPosition[parts.size()];
    Arrays.fill(highest, RowPosition.NOTHING);
    for (int row = 0; row < columns.rows(); row++) {
      int index = columns.sourceIndex(row);
      if (index < 0 || index >= highest.length) {
        return badBatch(
            "source_indexes[" + row + "]",
            Integer.toUnsignedString(index),
            "0.." + (highest.length - 1));
      }
      RowPosition position = PositionColumn.position(columns, row);
      if (position.position() < 0
          || (!position.isAfter(highest[index]) && !columns.isJoined(row))) {
        return badBatch(
            "position_offsets[" + row + "]",
            "position " + position,
            "higher than " + highest[index] + ", because positions increase within a part");
      }
      highest[index] = position;
    }
    return null;
  }

  static @Nullable String nameViolation(String field, String name) {
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    return KeyRules.violation(field, bytes, 0, bytes.length);
  }

  private static @Nullable BatchViolation bytesViolation(
      String field, Slice bytes, String lengthsField, IntColumn lengths) {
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
