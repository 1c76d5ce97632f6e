package org.tallyring.shardserver.engine.counts;

import com.google.protobuf.ByteString;
import java.util.BitSet;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.heap.RankingHeap;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.SketchCell;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.slot.SlotCounts;

/**
 * The head of a bucket whose strategy does not keep exact sums. A flush moves its {@link
 * SketchCell}s to a layer. A later event copies a cell back and continues it, so no estimate
 * depends on flushes.
 */
public interface Summary extends SlotCounts {

  /** A view that later changes do not affect. Any thread may read it. */
  Summary frozen();

  /** A summary with the same parameters and error, and no cells. */
  Summary emptied();

  /** As {@link #emptied}, for writing cells in their shortest form. */
  default Summary compactCodec() {
    return emptied();
  }

  /** Visits the cells with their slots, in ascending order. Each is encoded on demand. */
  void forEachCell(ObjIntConsumer<Supplier<SketchCell>> consumer);

  /** Adds a cell. A slot must not have one yet. */
  void put(int slot, SketchCell cell);

  /** The count that {@link #get} would return for a cell. Any thread may call it. */
  long estimate(SketchCell cell);

  /**
   * The accuracy of the counts.
   *
   * @param inherited the error of the counts that they were converted from
   */
  CountQuality quality(CountQuality inherited);

  /**
   * Removes the counts of some slots.
   *
   * @param listed the same slots
   */
  void remove(BitSet slots, int[] listed);

  /** Whether the cells are {@link SketchCell#BY_NAME}. */
  default boolean storesKeys() {
    return false;
  }

  /** Removes the matching keys, if the summary stores keys instead of slots. */
  default void removeKeys(Predicate<ByteString> matches) {}

  /** The number of stored counts. */
  default int entries() {
    return size();
  }

  /** See {@link BucketCounts#ranking}. */
  default Ranking ranking(KeyTable keys, long revision, int k, long likelyFloor, long floor) {
    return RankingHeap.rank(keys, this, revision, k, likelyFloor, floor);
  }

  /**
   * Serializes the summary's parameters and some cells as at least one piece.
   *
   * @param state describes the bucket, and receives the counts of each piece in turn
   * @param maxContentBytes the size limit of a piece's counts
   * @param emit writes {@code state} as a piece
   */
  void write(CellCursor cells, BucketState.Builder state, int maxContentBytes, Runnable emit);

  /** The approximate heap size. */
  long bytes();
}
