package org.tallyring.shardserver.engine.batch;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.deduplication.PartPosition;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.deduplication.SourcePositions.Part;

/** A cursor over the positions that the rows of a batch have in their sources. */
public final class PositionColumn {

  private final BatchColumns columns;
  private final SourcePositions positions;
  private final boolean perMetric;
  private final List<Part> parts;

  /** By part and metric of the batch, looked up at the first row of each. */
  private final Map<Integer, Marks> marks = new HashMap<>();

  private int row = -1;

  private record Marks(PartPosition own, @Nullable PartPosition shared) {}

  /**
   * The positions of a batch that passed {@link BatchValidator}.
   *
   * @param perMetric false in storage format 2
   */
  public PositionColumn(BatchColumns columns, SourcePositions positions, boolean perMetric) {
    this.columns = columns;
    this.positions = positions;
    this.perMetric = perMetric;
    parts = parts(columns);
  }

  /** Whether the rows of a batch have positions. */
  public static boolean isIn(BatchColumns columns) {
    return !columns.sourceParts().isEmpty();
  }

  /** The parts of sources that a batch was read from. */
  public static List<Part> parts(BatchColumns columns) {
    return columns.sourceParts().stream()
        .map(part -> new Part(part.getSource(), part.getPart()))
        .toList();
  }

  /**
   * Goes to the next row, which counts from here on.
   *
   * @param keys where its key is
   * @return whether it counted before
   */
  public boolean nextIsCounted(byte[] keys, int start, int length) {
    row++;
    long position = position(columns, row);
    Marks known = marks();
    if (position <= known.own.of(keys, start, length)
        || (known.shared != null && position <= known.shared.of(keys, start, length))) {
      return true;
    }
    known.own.advance(position);
    return false;
  }

  private Marks marks() {
    int index = columns.sourceIndex(row) * columns.metricCount() + columns.metricIndex(row);
    Marks known = marks.get(index);
    if (known == null) {
      Part part = parts.get(columns.sourceIndex(row));
      String metric = columns.metric(columns.metricIndex(row));
      known =
          perMetric
              ? new Marks(positions.of(part, metric), positions.shared(part, metric))
              : new Marks(positions.of(part, SourcePositions.SHARED), null);
      marks.put(index, known);
    }
    return known;
  }

  /** The position of a row. */
  static long position(BatchColumns columns, int row) {
    SourcePart part = columns.sourceParts().get(columns.sourceIndex(row));
    return part.getBasePosition() + columns.positionOffsets.get(row, 0);
  }
}
