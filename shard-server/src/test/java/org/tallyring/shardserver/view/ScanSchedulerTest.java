package org.tallyring.shardserver.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;

final class ScanSchedulerTest {

  private static final NamespaceDefinition BUSY =
      NamespaceDefinition.newBuilder().setUid(1).setName("busy").build();
  private static final NamespaceDefinition SMALL =
      NamespaceDefinition.newBuilder().setUid(2).build();

  private final Queue<Runnable> pool = new ArrayDeque<>();
  private long nanos;
  private final ScanScheduler scheduler = new ScanScheduler(pool::add, 2, () -> nanos, () -> {});
  private final CompletableFuture<Boolean> evaluated = new CompletableFuture<>();
  private int frozen;

  private void drain() {
    while (!pool.isEmpty()) {
      pool.remove().run();
    }
  }

  private void freeze(int ranges) {
    for (int i = 0; i < ranges; i++) {
      var _ =
          scheduler.freezing(
              BUSY.getUid(),
              () -> {
                frozen++;
                return evaluated;
              });
    }
  }

  @Test
  void aSmallTenantOvertakesTheBacklogOfAnother() {
    List<String> order = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      scheduler.execute(BUSY.getUid(), () -> order.add("busy"));
    }
    scheduler.execute(SMALL.getUid(), () -> order.add("small"));
    drain();

    assertThat(order).hasSize(101).startsWith("busy", "busy", "small");
  }

  @Test
  void aLongWaitRejectsOnlyThatTenantUntilItsQueueDrains() {
    freeze(ScanScheduler.MAX_FROZEN + ScanScheduler.MIN_WAITING);
    scheduler.admit(BUSY);
    nanos += ScanScheduler.MAX_WAIT.toNanos() + 1;

    assertThat(frozen).isEqualTo(ScanScheduler.MAX_FROZEN);
    assertThatThrownBy(() -> scheduler.admit(BUSY))
        .matches(error -> Errors.reasonOf(error) == ErrorReason.ERROR_REASON_OVERLOADED);
    scheduler.admit(SMALL);

    evaluated.completeExceptionally(
        new IllegalStateException("a failed step releases its permit too"));
    drain();
    assertThat(frozen).isEqualTo(ScanScheduler.MAX_FROZEN + ScanScheduler.MIN_WAITING);
    scheduler.admit(BUSY);
  }

  @Test
  void aLongWaitForThreadsIsAnOverloadToo() {
    for (int i = 0; i < 2 + ScanScheduler.MIN_WAITING; i++) {
      scheduler.admit(BUSY);
      scheduler.execute(BUSY.getUid(), () -> {});
      nanos += ScanScheduler.MAX_WAIT.toNanos();
    }

    assertThatThrownBy(() -> scheduler.admit(BUSY))
        .hasMessageContaining("too many queries waiting");
  }

  @Test
  void aBurstIsRejectedWithoutAWait() {
    freeze(ScanScheduler.MAX_FROZEN + ScanScheduler.MAX_WAITING);

    assertThatThrownBy(() -> scheduler.admit(BUSY))
        .hasMessageContaining("namespace busy has too many queries waiting");
  }
}
