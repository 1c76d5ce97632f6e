package org.tallyring.shardserver.engine.counts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

class UncompressedBucketsTest {

  private static final int SLOTS = 100_000;

  private final UncompressedBuckets queue = new UncompressedBuckets();
  private final BucketCounts first = bucket(0);
  private final BucketCounts second = bucket(60_000);

  private BucketCounts bucket(long startMillis) {
    BucketCounts bucket =
        new BucketCounts(Interval.window(WindowLevel.MINUTE, Batches.NOON + startMillis));
    long[] ones = new long[SLOTS];
    Arrays.fill(ones, 1);
    bucket.add(IntStream.range(0, SLOTS).toArray(), ones, 0, SLOTS);
    queue.addNew(bucket);
    return bucket;
  }

  @Test
  void repeatedWritesToOneBucketDoNotBlockCompressionOfOthers() {
    long now = second.endMillis() + UncompressedBuckets.SEAL_AFTER_MILLIS;
    for (int i = 0; i < 20; i++) {
      first.addOne(i, 1);
      queue.compress(now);
    }
    assertThat(second.isCompressed()).isTrue();
    assertThat(first.isCompressed()).isFalse();

    for (int i = 0; i < 10; i++) {
      queue.compress(now + UncompressedBuckets.SEAL_AFTER_MILLIS);
    }
    assertThat(first.isCompressed()).isTrue();
    assertThat(first.get(0)).isEqualTo(2);
  }
}
