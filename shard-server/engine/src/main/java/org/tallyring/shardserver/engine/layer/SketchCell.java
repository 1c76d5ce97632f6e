package org.tallyring.shardserver.engine.layer;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Optional;

/**
 * The whole state of one key in a bucket of estimates. Its strategy defines the fields. Such cells
 * never add up: a bucket's head replaces its layers' cell, and a newer layer an older one's.
 */
public record SketchCell(long count, ByteString bytes) {

  /**
   * The slot of all cells whose bytes are a key that has no slot. They are the exception: their
   * combinations number them across all layers of a bucket, and the counts of a key add up.
   */
  public static final int BY_NAME = Integer.MAX_VALUE;

  /** Reads the newest version of a {@linkplain CellCursor#cellOf cell}. Blocks. */
  public static Optional<SketchCell> find(List<Layer> layers, long cell) {
    CellCursor cells = CellCursor.from(layers, cell);
    return cells.next() && cells.cell == cell ? Optional.of(cells.sketch()) : Optional.empty();
  }
}
