package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.tallyring.client.TallyringException;
import org.tallyring.proto.v1.ErrorReason;

final class ByteBudgetTest {

  private final ByteBudget budget = new ByteBudget(100, Duration.ofMinutes(1));

  @Test
  void acquireBlocksUntilBytesAreReleased() {
    budget.acquire(80);
    CompletableFuture<Void> waiter = waiter(30);

    budget.release(20);

    waiter.join();
    assertThat(budget.used()).isEqualTo(90);
    assertThat(budget.waiting()).isZero();
  }

  @Test
  void acquireTimesOutWithoutLeakingBytes() {
    Duration maxBlock = Duration.ofMillis(20);
    ByteBudget budget = new ByteBudget(100, maxBlock);
    budget.acquire(80);
    long start = System.nanoTime();

    assertThatThrownBy(() -> budget.acquire(30))
        .isInstanceOfSatisfying(
            TallyringException.class,
            failure -> {
              assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
              assertThat(failure.isRetryable()).isTrue();
              assertThat(failure.isInDoubt()).isFalse();
            });
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(maxBlock);
    assertThat(budget.used()).isEqualTo(80);
  }

  @Test
  void closeFailsBlockedCallers() {
    budget.acquire(100);
    CompletableFuture<Void> waiter = waiter(1);

    budget.close();

    assertThatThrownBy(waiter::join).hasCauseInstanceOf(IllegalStateException.class);
  }

  @Test
  void interruptFailsTheCallerAndPreservesTheFlag() throws InterruptedException {
    budget.acquire(100);
    List<Object> seen = new ArrayList<>();
    Thread caller =
        new Thread(() -> {
          try {
            budget.acquire(1);
          } catch (TallyringException failure) {
            seen.add(failure.reason());
            seen.add(Thread.currentThread().isInterrupted());
          }
        });
    caller.start();
    await().until(() -> budget.waiting() == 1);

    caller.interrupt();
    caller.join();

    assertThat(seen).containsExactly(ErrorReason.ERROR_REASON_OVERLOADED, true);
  }

  @Test
  void concurrentCallersNeverExceedTheLimit() {
    AtomicLong held = new AtomicLong();
    AtomicLong peak = new AtomicLong();
    List<CompletableFuture<Void>> callers = new ArrayList<>();
    for (int caller = 0; caller < 4; caller++) {
      callers.add(
          CompletableFuture.runAsync(
              () -> {
                for (int i = 0; i < 5_000; i++) {
                  budget.acquire(40);
                  peak.accumulateAndGet(held.addAndGet(40), Math::max);
                  held.addAndGet(-40);
                  budget.release(40);
                }
              },
              task -> new Thread(task).start()));
    }
    callers.forEach(CompletableFuture::join);

    assertThat(peak.get()).isLessThanOrEqualTo(100);
    assertThat(budget.used()).isZero();
  }

  private CompletableFuture<Void> waiter(int bytes) {
    CompletableFuture<Void> waiter =
        CompletableFuture.runAsync(() -> budget.acquire(bytes), task -> new Thread(task).start());
    await().until(() -> budget.waiting() == 1);
    return waiter;
  }
}
