package org.tallyring.shardserver.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StateMemoryTest {

  @Test
  void thePublishedRankingsOfALargeHeapFitIntoOneResponse() {
    assertThat(publishedBytes(1L << 30)).isEqualTo(32L << 20);
    assertThat(publishedBytes(64L << 30)).isEqualTo(192L << 20);
  }

  private static long publishedBytes(long heapBytes) {
    return new StateMemory(new HeapMonitor(heapBytes, heapBytes, () -> {}, () -> 0))
        .publishedBytes();
  }
}
