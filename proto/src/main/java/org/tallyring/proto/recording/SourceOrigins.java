package org.tallyring.proto.recording;

import static org.tallyring.proto.recording.CountedRow.cell;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecoveredPosition;
import org.tallyring.proto.v1.SourceOrigin;
import org.tallyring.proto.v1.SourcePart;

/** Decodes the source positions of a journaled batch, which a recovery must restore. */
public final class SourceOrigins {

  private SourceOrigins() {}

  /** Returns the origin of each row, or the default instance. */
  static IntFunction<SourceOrigin> ofRows(RecordBatch batch) {
    SourceOrigin none = SourceOrigin.getDefaultInstance();
    if (!batch.hasRecovered()) {
      return row ->
          batch.getSourcePartsCount() == 0 || part(batch, row).getUndo() ? none : of(batch, row);
    }
    Map<Integer, SourceOrigin> byRow = new HashMap<>();
    batch.getRecovered().getPositionsList().stream()
        .filter(RecoveredPosition::hasRow)
        .forEach(entry -> byRow.put(entry.getRow(), of(batch, entry)));
    return row -> byRow.getOrDefault(row, none);
  }

  /**
   * Returns the positions that a batch changes after its rows have counted. An undo has them for
   * its skipped rows too: it skips the rows of deleted keys, and must still reach the end of its
   * part.
   */
  public static List<SourceOrigin> afterRows(RecordBatch batch) {
    if (batch.hasRecovered()) {
      return batch.getRecovered().getPositionsList().stream()
          .filter(entry -> !entry.hasRow())
          .map(entry -> of(batch, entry))
          .filter(origin -> !origin.getSource().isEmpty())
          .toList();
    }
    Map<SourceOrigin, SourceOrigin> last = new LinkedHashMap<>();
    for (int row = 0; row < batch.getKeyLengthsCount() && batch.getSourcePartsCount() > 0; row++) {
      if (part(batch, row).getUndo()) {
        SourceOrigin origin = of(batch, row);
        last.put(withoutPosition(origin), origin);
      }
    }
    return List.copyOf(last.values());
  }

  /** Identifies the positions that supersede each other. */
  public static SourceOrigin withoutPosition(SourceOrigin origin) {
    return origin.toBuilder().clearPosition().clearOrdinal().build();
  }

  private static SourcePart part(RecordBatch batch, int row) {
    return batch.getSourceParts(cell(batch.getSourceIndexesList(), row, 0));
  }

  private static SourceOrigin of(RecordBatch batch, int row) {
    SourcePart part = part(batch, row);
    return SourceOrigin.newBuilder()
        .setSource(part.getSource())
        .setPart(part.getPart())
        .setMetric(batch.getMetrics(cell(batch.getMetricIndexesList(), row, 0)))
        .setPosition(part.getBasePosition() + cell(batch.getPositionOffsetsList(), row, 0L))
        .setOrdinal(cell(batch.getPositionOrdinalsList(), row, 0))
        .setUndone(part.getUndo())
        .build();
  }

  private static SourceOrigin of(RecordBatch batch, RecoveredPosition entry) {
    return batch.getRecovered().getOrigins(entry.getOrigin()).toBuilder()
        .setPosition(entry.getPosition())
        .setOrdinal(entry.getOrdinal())
        .build();
  }
}
