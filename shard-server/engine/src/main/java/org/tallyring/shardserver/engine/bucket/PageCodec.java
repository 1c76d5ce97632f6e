package org.tallyring.shardserver.engine.bucket;

import java.nio.ByteBuffer;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;

/** Converts between the buckets of one metric and their contents in a {@link BucketPage}. */
public interface PageCodec {
  /** Serializes a bucket without layers. */
  void write(BucketCounts bucket, PageBuffer contents);

  /** Fills an empty bucket with a result of {@link #write}. */
  void read(ByteBuffer contents, BucketCounts bucket);

  /** Resolves the slots of the bucket that a detached codec read last; null for key slots. */
  @Nullable LabelSetStore sets();

  /** Those of the {@link #sets} that belong to some keys. */
  BitSet setsOf(BitSet keySlots);
}
