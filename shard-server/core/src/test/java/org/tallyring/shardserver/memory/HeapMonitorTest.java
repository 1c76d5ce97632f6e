package org.tallyring.shardserver.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Garbage in the old generation is no reason to reject writes. */
final class HeapMonitorTest {

  private int requested;
  private final HeapMonitor heap = new HeapMonitor(100, 150, () -> requested++, () -> 0);

  @Test
  void aYoungGcThatLeavesTheHeapFullOnlyRequestsAFullGc() {
    heap.collectedPartly(133);

    assertThat(heap.isExhausted()).isFalse();
    assertThat(requested).isOne();

    heap.collected(133);
    assertThat(heap.isExhausted()).isTrue();

    heap.collectedPartly(60);
    assertThat(heap.isExhausted()).isFalse();
  }

  @Test
  void aLargeHeapGetsAFullGcOnlyIfItStaysFull() {
    HeapMonitor large = new HeapMonitor(4_000L << 20, 4_000L << 20, () -> requested++, () -> 0);
    for (int round = 0; round < 2; round++) {
      large.collectedPartly(2_000L << 20);
      for (int i = 0; i < 7; i++) {
        large.collectedPartly(3_500L << 20);
      }
    }
    assertThat(requested).isZero();

    large.collectedPartly(3_500L << 20);
    assertThat(requested).isOne();
  }

  @Test
  void aLargeHeapWithLittleRoomGetsAFullGcAtOnce() {
    new HeapMonitor(4_000L << 20, 4_000L << 20, () -> requested++, () -> 0)
        .collectedPartly(3_800L << 20);

    assertThat(requested).isOne();
  }

  @Test
  void aFullOldGenerationAloneRejectsNothing() {
    HeapMonitor serial = new HeapMonitor(1_000, 1_500, () -> {}, () -> 0);
    serial.collected(1_000);

    assertThat(serial.isExhausted()).isFalse();
  }
}
