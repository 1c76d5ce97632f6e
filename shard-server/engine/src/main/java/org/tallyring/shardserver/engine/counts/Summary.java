package org.tallyring.shardserver.engine.counts;

import com.google.protobuf.ByteString;
import java.util.BitSet;
import java.util.function.Predicate;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.shardserver.engine.key.KeyTable;

/**
 * The contents of a bucket whose strategy does not keep exact sums. A summary stays on the heap: it
 * is never compressed or flushed to layers.
 */
public interface Summary extends SlotCounts {

  /** A view that later changes do not affect. Any thread may read it. */
  Summary frozen();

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
   * Serializes the summary as at least one piece, in a deterministic order.
   *
   * @param state describes the bucket, and receives the counts of each piece in turn
   * @param maxContentBytes the size limit of a piece's counts
   * @param emit writes {@code state} as a piece
   */
  void write(BucketState.Builder state, int maxContentBytes, Runnable emit);
}
