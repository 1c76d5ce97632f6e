package org.tallyring.shardserver.engine.batch;

import java.util.List;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.deduplication.SourcePositions.Part;
import org.tallyring.shardserver.engine.deduplication.SourcePositions.Reached;

/** A cursor over the positions that the rows of a batch have in their sources. */
public final class PositionColumn {

  private final BatchColumns columns;
  private final Reached[] reached;
  private int row = -1;

  /** The positions of a batch that passed {@link BatchValidator}, beside what is counted. */
  public PositionColumn(BatchColumns columns, SourcePositions positions) {
    this.columns = columns;
    reached = parts(columns).stream().map(positions::of).toArray(Reached[]::new);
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
    Reached part = reached[columns.sourceIndex(row)];
    if (position <= part.of(keys, start, length)) {
      return true;
    }
    part.advance(position);
    return false;
  }

  /** The position of a row. */
  static long position(BatchColumns columns, int row) {
    SourcePart part = columns.sourceParts().get(columns.sourceIndex(row));
    return part.getBasePosition() + columns.positionOffsets.get(row, 0);
  }
}
