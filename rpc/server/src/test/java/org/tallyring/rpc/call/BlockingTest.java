package org.tallyring.rpc.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.tallyring.testkit.ManualScheduler;

final class BlockingTest {

  private final CompletableFuture<String> stalled = new CompletableFuture<>();
  private final CompletableFuture<Status.Code> woken = new CompletableFuture<>();
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();

  private String waitForStalled() {
    started.complete(true);
    woken.complete(Status.fromThrowable(catchThrowable(() -> Blocking.await(stalled))).getCode());
    return "left";
  }

  @Test
  void aCancelledTaskStopsWaitingAndLeavesTheFutureToOthers() {
    CompletableFuture<String> task = Blocking.fork(this::waitForStalled);
    started.join();

    task.cancel(false);

    assertThat(woken.join()).isEqualTo(Status.Code.CANCELLED);
    assertThat(stalled).isNotDone();
  }

  private static Deadline inOneSecond(ManualScheduler timer) {
    return Deadline.after(
        1,
        TimeUnit.SECONDS,
        new Deadline.Ticker() {
          @Override
          public long nanoTime() {
            return timer.nanoTime();
          }
        });
  }

  @Test
  void aWaitEndsAtTheDeadline() {
    ManualScheduler timer = new ManualScheduler();
    var _ =
        Blocking.start(Context.ROOT.withDeadline(inOneSecond(timer), timer), this::waitForStalled);

    timer.advance(Duration.ofSeconds(1));

    assertThat(woken.join()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
  }

  @Test
  void aForkEndsWithItsParent() {
    var _ =
        Blocking.fork(() -> {
          var _ = Blocking.fork(this::waitForStalled);
          return "done";
        });

    assertThat(woken.join()).isEqualTo(Status.Code.CANCELLED);
  }

  @Test
  void workThatMustCompleteOutlastsItsCaller() {
    Context.CancellableContext call = Context.ROOT.withCancellation();
    call.cancel(null);

    var task =
        Blocking.start(
            call,
            () ->
                Blocking.toCompletion(() -> {
                  Blocking.checkCancelled();
                  return Blocking.await(Blocking.fork(() -> "complete"));
                }));

    assertThat(task.join()).isEqualTo("complete");
  }

  @Test
  void aChangeOutlastsItsCallerUntilTheDeadline() {
    ManualScheduler timer = new ManualScheduler();
    var task =
        Blocking.start(
            Context.ROOT.withDeadline(inOneSecond(timer), timer),
            () -> Blocking.untilDeadline(timer, this::waitForStalled));
    started.join();

    task.cancel(false);
    timer.advance(Duration.ofSeconds(1));

    assertThat(woken.join()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
  }

  @Test
  void aFailureIsThrownUnwrappedOrReplaced() {
    RuntimeException failure = new IllegalStateException();
    stalled.completeExceptionally(failure);

    assertThatThrownBy(() -> Blocking.await(stalled.thenApply(String::strip))).isSameAs(failure);
    assertThat(Blocking.awaitOr(stalled, Blocking.FOREVER, "failed")).isEqualTo("failed");
    assertThat(Blocking.awaitOr(new CompletableFuture<>(), Duration.ZERO, "late"))
        .isEqualTo("late");
  }
}
