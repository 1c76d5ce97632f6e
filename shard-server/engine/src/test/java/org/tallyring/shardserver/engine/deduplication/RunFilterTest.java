package org.tallyring.shardserver.engine.deduplication;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RunFilterTest {

  private static final int IDS = 200_000;
  private static final int PROBES = 2_000_000;

  private final int blocks = RunFilter.blocksFor(IDS);
  private final ByteBuffer filter = ByteBuffer.allocate(blocks * RunFilter.BLOCK_BYTES);

  RunFilterTest() {
    addedHashes().forEach(hash -> RunFilter.add(filter, offsetOf(hash), hash));
  }

  @Test
  void containsEveryAddedHash() {
    assertThat(addedHashes().filter(this::mayContain).count()).isEqualTo(IDS);
  }

  @Test
  void hasFewFalsePositivesWithinThreeBytesPerId() {
    long falsePositives = new SplittableRandom(2).longs(PROBES).filter(this::mayContain).count();

    assertThat((double) falsePositives / PROBES).isLessThan(0.000_25);
    assertThat(filter.capacity()).isLessThan(3 * IDS);
  }

  private static LongStream addedHashes() {
    return new SplittableRandom(1).longs(IDS);
  }

  private boolean mayContain(long hash) {
    return RunFilter.mayContain(filter, offsetOf(hash), hash);
  }

  private int offsetOf(long hash) {
    return RunFilter.blockOf(hash, blocks) * RunFilter.BLOCK_BYTES;
  }
}
