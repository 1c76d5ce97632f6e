package org.tallyring.shardserver.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class InFlightBudgetTest {
  private static final int BATCH = 64 << 10;
  private static final int IN_FLIGHT = 4 << 20;

  private final InFlightBudget budget = new InFlightBudget(64 << 20, StateMemory.ofProcess());
  private long nanos;

  private void batchesWait(Duration wait, int seconds) {
    for (int i = 0; i < seconds * 100; i++) {
      nanos += Duration.ofMillis(10).toNanos();
      budget.waited(nanos - wait.toNanos(), nanos);
    }
  }

  @Test
  void onlyANamespaceWithManyBytesIsShedAndOnlyWhileBatchesWaitLong() {
    assertThat(budget.tryTake(IN_FLIGHT, IN_FLIGHT)).isTrue();
    try {
      batchesWait(Duration.ofMillis(200), 5);
      assertThat(budget.mustShed(BATCH, IN_FLIGHT)).isFalse();

      batchesWait(Duration.ofMillis(300), 5);
      assertThat(budget.mustShed(BATCH, IN_FLIGHT)).isTrue();
      assertThat(budget.mustShed(BATCH, 2 * BATCH)).as("another namespace").isFalse();
      assertThat(budget.mustShed(IN_FLIGHT, IN_FLIGHT)).as("a lone batch").isFalse();
      assertThat(budget.mustShed(BATCH, 6 * BATCH)).isTrue();
      assertThat(budget.mustShed(1_100, 6 * BATCH)).as("a quota check beside an import").isFalse();

      batchesWait(Duration.ZERO, 5);
      assertThat(budget.mustShed(BATCH, IN_FLIGHT)).isFalse();
    } finally {
      budget.giveBack(IN_FLIGHT);
    }
  }
}
