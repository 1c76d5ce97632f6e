package org.tallyring.shardserver.engine.strategy;

import com.google.protobuf.ByteString;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.query.scan.Users;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.layer.SketchCell;

/**
 * A strategy that keeps one cell per slot and bucket, such as a sketch, which is not a sum. Cells
 * are independent of each other, so the same code stores them by key and by label set.
 */
public interface CellStrategy extends Strategy {

  /** The cells of one bucket. */
  interface Cells extends Summary {

    @Override
    Cells frozen();

    /** Visits the slots that have a cell, in ascending order. */
    void forEachSlot(IntConsumer consumer);

    /** Serializes a cell for a snapshot. */
    ByteString encode(SketchCell cell);

    /**
     * Sets a cell to a result of {@link #encode}.
     *
     * @throws IllegalArgumentException if the bytes are corrupt
     */
    void restore(int slot, ByteString cell);

    /** The users of a slot; null if it has no cell. */
    @Nullable Users users(int slot);

    /** The users of a cell from a layer. */
    Users users(SketchCell cell);
  }

  /** The cells of a bucket, created if absent. */
  Cells cells(BucketCounts bucket);

  /** Whether {@link #add} gives a row's slot a cell. */
  boolean counts(RowBlock rows, int row);

  @Override
  default boolean isExact() {
    return false;
  }

  @Override
  default boolean sumsDeltas() {
    return false;
  }
}
