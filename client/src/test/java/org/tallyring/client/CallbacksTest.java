package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Tests how flushes and callbacks interact. The loop has a manual clock; callbacks have real
 * threads.
 */
final class CallbacksTest {

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(1, 1, loop).start();
  private final CompletableFuture<Void> unblocked = new CompletableFuture<>();
  private final Queue<String> reported = new ConcurrentLinkedQueue<>();
  private final TallyringClient client =
      TallyringClient.builder()
          .servers(cluster.address(0))
          .onFailure(failure -> {
            unblocked.join();
            reported.add(failure.increment().key());
          })
          .build(cluster.channels(), loop, new Random(1));

  @AfterEach
  void close() {
    unblocked.complete(null);
    advanceUntil(inBackground(client::close)::isDone);
    cluster.close();
  }

  @Test
  void flushWaitsForTheReportsOfEarlierAndLaterRejections() {
    client.record("unknown", "before");
    loop.advance(Duration.ofMillis(50));
    assertThat(client.totals().failed()).isEqualTo(1);
    CompletableFuture<Void> afterRejection = inBackground(client::flush);
    client.record("unknown", "during");
    CompletableFuture<Void> beforeRejection = inBackground(client::flush);
    advanceUntil(() -> client.totals().failed() == 2);
    assertThat(afterRejection).isNotDone();
    assertThat(beforeRejection).isNotDone();

    unblocked.complete(null);
    advanceUntil(() -> afterRejection.isDone() && beforeRejection.isDone());

    assertThat(reported).containsExactly("before", "during");
  }

  @Test
  void flushWaitsForTheCallbacksOfFutures() {
    CompletableFuture<Void> callback =
        client.recordAsync(Increment.of("clicks", "a")).thenRun(unblocked::join);
    CompletableFuture<Void> flush = inBackground(client::flush);
    advanceUntil(() -> unblocked.getNumberOfDependents() == 1);
    assertThat(flush).isNotDone();

    unblocked.complete(null);
    advanceUntil(flush::isDone);

    assertThat(callback).isCompleted();
  }

  @Test
  void callbacksCanWaitForLaterIncrements() {
    List<CompletableFuture<RecordResult>> nested =
        IntStream.range(0, 5)
            .mapToObj(i ->
                client
                    .recordAsync(Increment.of("clicks", "outer-" + i))
                    .thenApply(
                        outer -> client.recordAsync(Increment.of("clicks", "inner-" + i)).join()))
            .toList();

    advanceUntil(() -> nested.stream().allMatch(CompletableFuture::isDone));

    assertThat(client.totals()).isEqualTo(new RecordTotals(10, 0, 0, 0));
  }

  @Test
  void blockedCallbacksStallNeitherOtherFuturesNorAFlush() {
    client.record("clicks", "bad");
    var _ = client.recordAsync(Increment.of("clicks", "a")).thenRun(unblocked::join);
    // The fake has no aggregator, so the query fails.
    var unusedToo =
        client
            .async()
            .query(Query.of("clicks"))
            .whenComplete((result, failure) -> unblocked.join());
    advanceUntil(() -> unblocked.getNumberOfDependents() == 3);
    advanceUntil(client.recordAsync(Increment.of("clicks", "b"))::isDone);

    loop.advance(CallbackExecutor.MAX_WAIT);

    advanceUntil(inBackground(client::flush)::isDone);
    assertThat(reported).isEmpty();
  }

  @Test
  void theLogIsRateLimitedPerReasonAndCountsEveryFailure() {
    List<String> lines = new ArrayList<>();
    FailureLog log = new FailureLog(loop, lines::add);
    Increment increment = Increment.of("clicks", "a");
    RecordFailure typo =
        new RecordFailure(
            increment,
            TallyringException.definite(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND, "why"));
    for (int i = 0; i < 100; i++) {
      log.add(typo, 1, "Note.");
    }
    log.add(new RecordFailure(increment, TallyringException.inDoubt("why")), 3, "Note.");
    loop.advance(FailureLog.INTERVAL);
    log.add(typo, 2, "Note.");
    assertThat(lines).hasSize(3);
    log.flush();

    assertThat(lines)
        .containsExactly(
            "1 increment not recorded (METRIC_NOT_FOUND), clicks[a] += 1: why. Note.",
            "3 increments in doubt (IN_DOUBT), such as clicks[a] += 1: why. Note.",
            "99 increments not recorded (METRIC_NOT_FOUND), such as clicks[a] += 1: why. Note.",
            "2 increments not recorded (METRIC_NOT_FOUND), such as clicks[a] += 1: why. Note.");
  }

  private void advanceUntil(BooleanSupplier condition) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          loop.advance(Duration.ofMillis(2));
          return condition.getAsBoolean();
        });
  }

  private static CompletableFuture<Void> inBackground(Runnable call) {
    return CompletableFuture.runAsync(call, task -> new Thread(task).start());
  }
}
