package org.tallyring.shardserver.engine.strategy;

import com.google.protobuf.ByteString;
import java.util.function.IntConsumer;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.Summary;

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

    /** Serializes the cell of a slot that has one. */
    ByteString encode(int slot);

    /**
     * Sets a cell to a result of {@link #encode}.
     *
     * @throws IllegalArgumentException if the bytes are corrupt
     */
    void restore(int slot, ByteString cell);

    /** Passes a slot's cell to a query, if there is one. */
    void visit(int slot, int key, int combination, MetricCells.Visitor visitor);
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
