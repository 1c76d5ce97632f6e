package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.client.fake.FakeCluster;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.client.loop.ManualLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.QuotaDecision;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.testkit.Seed;
import org.tallyring.topology.window.WindowLevel;

/** Tests quota calls on a manual loop, so nothing is sent until a test advances it. */
final class QuotaCallTest {

  private static final Duration NEVER = Duration.ofDays(1);
  private static final Quota PATIENT = Quota.per(5, WindowLevel.ALL).timeout(NEVER);
  private static final Quota HASTY = PATIENT.timeout(Duration.ofNanos(1));

  private final ManualLoop loop = new ManualLoop();
  private final FakeCluster cluster = new FakeCluster(1, 1, loop);
  private final TallyringClient client =
      TallyringClient.builder()
          .servers(cluster.address(0))
          .build(cluster.channels(), loop, new Random(Seed.get()));

  @AfterEach
  void close() {
    closeClient();
    cluster.close();
  }

  private void closeClient() {
    finish(
        CompletableFuture.runAsync(client::close, task -> new Thread(task).start()),
        Duration.ofSeconds(10));
  }

  private <T> T finish(CompletableFuture<T> call, Duration step) {
    await()
        .pollInSameThread()
        .until(() -> {
          loop.advance(step);
          return call.isDone();
        });
    return call.join();
  }

  private Decision acquire(String metric, String key, Quota quota) {
    return finish(client.decideAsync(metric, key, quota.timeout(NEVER)), Duration.ofMillis(50));
  }

  private void connect() {
    cluster.start();
    assertThat(acquire("clicks", "first", PATIENT).allowed()).isTrue();
  }

  @Test
  void decimalsAreInMajorUnitsAndLongsInMinorUnits() {
    connect();

    Decision major = acquire("revenue", "a", Quota.per(new BigDecimal("100.5"), WindowLevel.ALL));
    Decision minor = acquire("revenue", "b", Quota.per(100, WindowLevel.ALL));

    assertThat(major.decimalCount()).isEqualTo("1.00");
    assertThat(major.decimalRemaining()).isEqualTo("99.50");
    assertThat(major.headers()).isEqualTo(Map.of("RateLimit", "\"default\";r=99"));
    assertThat(minor.decimalRemaining()).isEqualTo("0.99");
    assertThatThrownBy(
            () -> acquire("revenue", "c", Quota.perWeek(new BigDecimal("0.001")).failOpen()))
        .hasMessageContaining("maximum: 0.001 (expected: a number with at most 2 digits");
  }

  @Test
  void afterThreeTimeoutsCallsFailAtOnceUntilAServerResponds() {
    for (int i = 0; i < 3; i++) {
      assertThat(client.decide("clicks", "a", HASTY).allowed()).isFalse();
    }

    // Nothing advances the loop, so a call that waited would never end.
    Decision skipped = client.decide("clicks", "b", PATIENT.failOpen());
    assertThat(skipped.allowed()).isTrue();
    assertThat(skipped.failure().orElseThrow().isInDoubt()).isFalse();
    assertThat(List.of(client.failedClosed(), client.failedOpen())).containsExactly(3L, 1L);

    cluster.start();
    await().pollInSameThread().until(() -> acquire("clicks", "c", PATIENT).failure().isEmpty());
  }

  @Test
  void theHeaderFitsAStructuredFieldInteger() {
    connect();

    assertThat(acquire("clicks", "a", Quota.per(Long.MAX_VALUE, WindowLevel.ALL)).headers())
        .isEqualTo(Map.of("RateLimit", "\"default\";r=999999999999999"));
  }

  @Test
  void aDenialDescribesTheTightestLimit() {
    connect();
    Quota plan =
        Quota.perWeek(new BigDecimal(900)).and(Quota.last(BigDecimal.TEN, Duration.ofSeconds(30)));
    List<RecordBatch> sent =
        deny(QuotaDecision.newBuilder().setTightest(1).setRetryAfterMillis(2_001), Long.MAX_VALUE);

    Decision later = acquire("clicks", "a", plan);
    deny(QuotaDecision.newBuilder().setTightest(1).setRetryAfterMillis(-1), Long.MAX_VALUE);
    Decision never = acquire("clicks", "a", plan);

    assertThat(plan).hasToString("900 per week and 10 in the last 30s");
    assertThat(sent.get(0).getQuotas(0).getLimitsList())
        .map(limit -> limit.getMaximum())
        .containsExactly(900L, 10L);
    assertThat(later.allowed()).isFalse();
    assertThat(later.retryAfter()).contains(Duration.ofMillis(2_001));
    assertThat(later.headers())
        .isEqualTo(Map.of("RateLimit", "\"default\";r=3;t=3", "Retry-After", "3"));
    assertThat(never.headers()).isEqualTo(Map.of("RateLimit", "\"default\";r=3;t=30"));
  }

  /** Denies calls at a count of 7, and collects their batches. */
  private List<RecordBatch> deny(QuotaDecision.Builder decision, long resetMillis) {
    List<RecordBatch> sent = new CopyOnWriteArrayList<>();
    cluster.decisions =
        batch -> {
          sent.add(batch);
          return RowResults.newBuilder()
              .addCounts(7)
              .addResetTimesMillis(resetMillis)
              .addRejectedRows(0)
              .addDecisions(decision)
              .build();
        };
    return sent;
  }

  @Test
  void limitsShareTheirUnitsAndOptions() {
    assertThatThrownBy(() -> PATIENT.and(Quota.perWeek(BigDecimal.ONE)))
        .hasMessageContaining("one type for all limits");
    assertThatThrownBy(() -> PATIENT.and(Quota.perWeek(1).failOpen()))
        .hasMessageContaining("apply to all limits");
  }

  @Test
  void aFullServerAndAClosedClientFailOpenOrClosed() {
    connect();
    MeterRegistry registry = new SimpleMeterRegistry();
    new TallyringMetrics(client).bindTo(registry);

    Decision open = acquire("clicks", "no-room", PATIENT.failOpen());
    Decision closed = acquire("clicks", "no-room", PATIENT);
    closeClient();
    Decision late = client.decide("clicks", "a", PATIENT.failOpen());

    assertThat(List.of(open, closed, late))
        .map(Decision::allowed)
        .containsExactly(true, false, true);
    assertThat(open.failure().orElseThrow().reason())
        .isEqualTo(ErrorReason.ERROR_REASON_TOO_MANY_KEYS);
    assertThat(open.headers()).isEmpty();
    assertThat(registry.get("tallyring.client.failed.open").functionCounter().count()).isEqualTo(2);
    assertThat(registry.get("tallyring.client.failed.closed").functionCounter().count())
        .isEqualTo(1);
  }

  @Test
  void anAbandonedCallIsNotSentWithTheOthersOfItsBatch() {
    connect();

    Decision timedOut = client.decide("clicks", "timed-out", HASTY);
    client.decideAsync("clicks", "cancelled", PATIENT).cancel(false);
    Decision awaited = acquire("clicks", "awaited", PATIENT);

    assertThat(cluster.rows()).map(FakeLedger.Row::key).containsExactly("first", "awaited");
    assertThat(timedOut.failure().orElseThrow().isInDoubt()).isFalse();
    assertThat(awaited.allowed()).isTrue();
    assertThat(client.failedClosed()).isEqualTo(1);
    assertThat(client.bytesInFlight()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"SHED", "OVERLOADED"})
  void aQuotaFailsOpenInAnOutageButNotInAFlood(Fault fault) throws Exception {
    connect();
    AtomicInteger attempts = new AtomicInteger();
    cluster.faults(request -> {
      attempts.incrementAndGet();
      return fault;
    });
    FutureTask<Decision> call =
        new FutureTask<>(() -> client.decide("clicks", "a", PATIENT.failOpen()));
    Thread caller = new Thread(call);
    caller.start();
    await()
        .pollInSameThread()
        .until(() -> {
          loop.advance(Duration.ofMillis(50));
          return attempts.get() > 1;
        });

    caller.interrupt();

    assertThat(call.get().allowed()).isEqualTo(fault == Fault.OVERLOADED);
  }

  @Test
  void aShedProbeEndsAnOutage() {
    connect();
    cluster.shedsReads = true;
    for (int i = 0; i < 3; i++) {
      client.decide("clicks", "a", HASTY);
    }
    awaitShedRead();

    assertThat(acquire("clicks", "b", PATIENT.failOpen()).failure()).isEmpty();
  }

  @Test
  void aShedReadOfAQuotaDoesNotFailOpen() throws Exception {
    connect();
    cluster.shedsReads = true;
    Increment read = Increment.builder("clicks", "a").delta(0).build();
    FutureTask<Decision> call = new FutureTask<>(() -> client.decide(read, PATIENT.failOpen()));
    Thread caller = new Thread(call);
    caller.start();
    awaitShedRead();

    caller.interrupt();

    assertThat(call.get().allowed()).isFalse();
  }

  /** Waits for a retry, because only that shows that the client has seen a rejection. */
  private void awaitShedRead() {
    await()
        .pollInSameThread()
        .until(() -> {
          loop.advance(Duration.ofMillis(50));
          return cluster.shedReads.get() > 1;
        });
  }

  @Test
  void shedReadsAreRetriedOnlyWithinABudget() {
    connect();
    cluster.shedsReads = true;
    CompletableFuture<Throwable> failure =
        CompletableFuture.supplyAsync(
            () -> catchThrowable(() -> client.count("clicks", "first")),
            task -> new Thread(task).start());

    assertThat(finish(failure, Duration.ofMillis(50)))
        .isInstanceOfSatisfying(
            TallyringException.class,
            error -> assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED));
    assertThat(cluster.shedReads).hasValue(RetryBudget.MAX_RETRIES + 1);
  }

  @Test
  void aSentCallIsInDoubt() throws Exception {
    connect();
    cluster.faults(request -> Fault.ANSWER_LOST);
    FutureTask<Decision> call = new FutureTask<>(() -> client.decide("clicks", "a", PATIENT));
    Thread caller = new Thread(call);
    caller.start();
    await()
        .pollInSameThread()
        .until(() -> {
          loop.advance(Duration.ofMillis(10));
          return cluster.rows().size() == 2;
        });

    caller.interrupt();

    assertThat(call.get().failure().orElseThrow().isInDoubt()).isTrue();
  }

  @Test
  void aDecisionDoesNotWaitForUnrelatedCallbacks() {
    connect();
    // The executor replaces a blocked thread only as time passes: at most one per millisecond.
    CompletableFuture<Void> release = new CompletableFuture<>();
    for (int i = 0; i < 100; i++) {
      client.runtime().callbacks().execute(release::join);
    }
    try {
      CompletableFuture<Decision> call =
          CompletableFuture.supplyAsync(
              () -> client.decide("clicks", "a", PATIENT), task -> new Thread(task).start());
      await().until(() -> client.runtime().recorder().waiting() == 1);
      await()
          .pollInSameThread()
          .until(() -> {
            loop.advance(Duration.ofMillis(1));
            return client.totals().applied() == 2;
          });

      assertThat(finish(call, Duration.ZERO).allowed()).isTrue();
    } finally {
      release.complete(null);
    }
  }

  @Test
  void anInvalidTokenDoesNotFailOpen() throws IOException {
    Server secured =
        InProcessServerBuilder.forName(cluster.address(0))
            .directExecutor()
            .addService(
                new AdminServiceGrpc.AdminServiceImplBase() {
                  @Override
                  public void getNamespace(
                      GetNamespaceRequest request, StreamObserver<GetNamespaceResponse> response) {
                    response.onError(
                        Errors.of(
                            Status.Code.UNAUTHENTICATED,
                            ErrorReason.ERROR_REASON_UNKNOWN_CALLER,
                            "the token is invalid"));
                  }
                })
            .build()
            .start();
    try {
      await()
          .pollInSameThread()
          .untilAsserted(() -> {
            loop.advance(Duration.ofMillis(100));
            assertThatThrownBy(() -> client.decide("clicks", "a", HASTY.failOpen()))
                .hasMessageContaining("the token is invalid");
          });
    } finally {
      secured.shutdownNow();
    }
  }
}
