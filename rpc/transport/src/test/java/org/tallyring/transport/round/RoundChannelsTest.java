package org.tallyring.transport.round;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.testkit.ManualScheduler;
import org.tallyring.transport.call.DirectMethods;

/** Reads in rounds, from a stub to the service. */
final class RoundChannelsTest {
  private static final class Loop extends ManualScheduler implements Scheduler {}

  private final Loop loop = new Loop();
  private final RoundChannels rounds = new RoundChannels(loop);
  private final Map<String, Long> counts = new HashMap<>();

  /** The server responds for these keys when their future completes. */
  private final Map<String, CompletableFuture<Void>> held = new HashMap<>();

  private final List<CompletableFuture<GetCountsResponse>> started = new ArrayList<>();
  private final List<String> calls = new ArrayList<>();
  private Status roundStatus = Status.OK;
  private Metadata roundTrailers = new Metadata();
  private final Server server;
  private final ManagedChannel channel;

  RoundChannelsTest() throws IOException {
    String name = InProcessServerBuilder.generateName();
    DirectMethods methods =
        DirectMethods.NONE.with(
            CounterServiceGrpc.getGetCountsMethod(),
            (request, deadline, cancelled) -> serve(request));
    server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(new ReadRoundService(methods, (method, request) -> {}, () -> loop))
            .addService(
                new CounterServiceGrpc.CounterServiceImplBase() {
                  @Override
                  public void getCounts(
                      GetCountsRequest request, StreamObserver<GetCountsResponse> call) {
                    var _ = serve(request).thenAccept(call::onNext).thenRun(call::onCompleted);
                  }
                })
            .intercept(new Recording())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
  }

  private final class Recording implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      String method = String.valueOf(call.getMethodDescriptor().getBareMethodName());
      calls.add(method);
      if (method.equals("ReadRound") && !roundStatus.isOk()) {
        call.close(roundStatus, roundTrailers);
        return new ServerCall.Listener<>() {};
      }
      return next.startCall(call, headers);
    }
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  private CompletableFuture<GetCountsResponse> serve(GetCountsRequest request) {
    String key = request.getKeys(0).toStringUtf8();
    if (key.equals("unknown")) {
      throw Errors.of(
          Status.Code.NOT_FOUND, ErrorReason.ERROR_REASON_METRIC_NOT_FOUND, "no metric");
    }
    GetCountsResponse.Builder response = GetCountsResponse.newBuilder();
    response.addCountsBuilder().setCount(counts.getOrDefault(key, 0L));
    CompletableFuture<GetCountsResponse> result =
        held.getOrDefault(key, CompletableFuture.completedFuture(null))
            .thenApply(due -> response.build());
    started.add(result);
    return result;
  }

  private CompletableFuture<Void> hold(String key) {
    return held.computeIfAbsent(key, absent -> new CompletableFuture<>());
  }

  private ListenableFuture<GetCountsResponse> read(String key) {
    return read(Duration.ofHours(1), List.of(key));
  }

  private ListenableFuture<GetCountsResponse> read(Duration timeout, List<String> keys) {
    GetCountsRequest.Builder request = GetCountsRequest.newBuilder();
    keys.forEach(key -> request.addKeys(ByteString.copyFromUtf8(key)));
    return CounterServiceGrpc.newFutureStub(rounds.combining("server", channel))
        .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .getCounts(request.build());
  }

  /** Runs the tasks that are due now. */
  private void turn() {
    loop.advance(Duration.ZERO);
  }

  private static long countOf(ListenableFuture<GetCountsResponse> read) throws ExecutionException {
    return requireNonNull(Futures.getDone(read)).getCounts(0).getCount();
  }

  private static Throwable failureOf(ListenableFuture<?> read) {
    return catchThrowable(() -> Futures.getDone(read));
  }

  @Test
  void aLoneReadIsAnOrdinaryCallThatDoesNotWait() throws ExecutionException {
    counts.put("a", 7L);
    for (int i = 0; i < 2; i++) {
      var read = read("a");
      turn();
      assertThat(countOf(read)).isEqualTo(7);
    }
    assertThat(calls).containsExactly("GetCounts", "GetCounts");
  }

  @Test
  void concurrentReadsShareOneCallPerFullRound() throws ExecutionException {
    IntStream.range(0, 200).forEach(key -> counts.put("k" + key, (long) key));
    var reads = IntStream.range(0, 200).mapToObj(key -> read("k" + key)).toList();
    turn();
    for (int key = 0; key < reads.size(); key++) {
      assertThat(countOf(reads.get(key))).isEqualTo(key);
    }
    assertThat(calls).containsExactly("ReadRound", "ReadRound");
  }

  @Test
  void aReadNeverJoinsARoundThatHasLeft() throws ExecutionException {
    CompletableFuture<Void> response = hold("a");
    var earlier = List.of(read("a"), read("a"));
    turn();
    counts.put("a", 1L);
    var later = List.of(read("a"), read("a"));
    turn();
    assertThat(calls).hasSize(1);
    response.complete(null);
    turn();
    assertThat(countOf(earlier.get(1))).isZero();
    assertThat(countOf(later.get(0))).isEqualTo(1);
    assertThat(calls).containsExactly("ReadRound", "ReadRound");
  }

  @Test
  void eachReadHasItsOwnError() throws ExecutionException {
    var failing = read("unknown");
    var sound = read("a");
    turn();
    assertThat(Errors.reasonOf(failureOf(failing)))
        .isEqualTo(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
    assertThat(countOf(sound)).isZero();
  }

  @Test
  void eachReadHasItsOwnDeadline() throws ExecutionException {
    CompletableFuture<Void> response = hold("a");
    var hurried = read(Duration.ofMinutes(10), List.of("a"));
    var patient = read("a");
    loop.advance(Duration.ofMinutes(10));
    assertThat(Status.fromThrowable(failureOf(hurried)).getCode())
        .isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    response.complete(null);
    turn();
    assertThat(countOf(patient)).isZero();
  }

  @Test
  void aSlowReadDelaysNeitherItsRoundNorTheNextForLong() throws ExecutionException {
    var _ = hold("slow");
    var slow = read("slow");
    var beside = read("a");
    turn();
    var later = read("a");
    loop.advance(ReadRoundService.MAX_DELAY);
    assertThat(countOf(beside)).isZero();
    assertThat(countOf(later)).isZero();
    assertThat(slow).isNotDone();
  }

  @Test
  void aSilentRoundDelaysTheNextOnlyBriefly() throws ExecutionException {
    var _ = hold("slow");
    var slow = read("slow");
    turn();
    var later = read("a");
    loop.advance(Rounds.MAX_WAIT);
    assertThat(countOf(later)).isZero();
    assertThat(slow).isNotDone();
  }

  @Test
  void theServerStopsOnceEveryCallerHasLeft() {
    var _ = hold("a");
    var reads = List.of(read("a"), read("a"));
    turn();
    reads.get(0).cancel(true);
    assertThat(started).noneMatch(CompletableFuture::isDone);
    reads.get(1).cancel(true);
    assertThat(started).hasSize(2).allMatch(CompletableFuture::isCancelled);
  }

  @Test
  void aLargeReadGoesAloneAtOnce() throws ExecutionException {
    List<String> keys = IntStream.range(0, 9).mapToObj(key -> "k" + key).toList();
    assertThat(countOf(read(Duration.ofHours(1), keys))).isZero();
    assertThat(calls).containsExactly("GetCounts");
  }

  @ParameterizedTest
  @EnumSource(names = {"UNIMPLEMENTED", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED"})
  void readsGoAloneForAWhileIfARoundIsRejected(Status.Code rejection) throws ExecutionException {
    roundStatus = rejection.toStatus();
    for (int i = 0; i < 2; i++) {
      var reads = List.of(read("a"), read("b"));
      turn();
      assertThat(countOf(reads.get(0)) + countOf(reads.get(1))).isZero();
    }
    assertThat(calls)
        .containsExactly("ReadRound", "GetCounts", "GetCounts", "GetCounts", "GetCounts");
    calls.clear();
    roundStatus = Status.OK;
    loop.advance(RoundChannels.SUSPENSION);
    var reads = List.of(read("a"), read("b"));
    turn();
    assertThat(countOf(reads.get(1))).isZero();
    assertThat(calls).containsExactly("ReadRound");
  }

  @Test
  void anOverloadedServerFailsEveryReadWithoutFurtherCalls() {
    var overloaded =
        Errors.of(Status.Code.RESOURCE_EXHAUSTED, ErrorReason.ERROR_REASON_OVERLOADED, "retry");
    roundStatus = overloaded.getStatus();
    roundTrailers = overloaded.getTrailers();

    var reads = List.of(read("a"), read("b"));
    turn();

    assertThat(reads)
        .extracting(read -> Errors.reasonOf(failureOf(read)))
        .containsOnly(ErrorReason.ERROR_REASON_OVERLOADED);
    assertThat(calls).containsExactly("ReadRound");
  }

  @Test
  void aFinishedReadLeavesNoTimerUntilItsDeadline() {
    var reads = List.of(read(Duration.ofMinutes(10), List.of("a")), read("a"));

    loop.advance(RoundChannels.MAX_TIMER);

    assertThat(reads).allMatch(ListenableFuture::isDone);
    assertThat(loop.waiting()).isZero();
  }

  @Test
  void anUnavailableServerFailsEveryReadWithoutFurtherCalls() {
    roundStatus = Status.UNAVAILABLE;
    var reads = List.of(read("a"), read("b"));
    turn();
    assertThat(reads)
        .extracting(read -> Status.fromThrowable(failureOf(read)).getCode())
        .containsOnly(Status.Code.UNAVAILABLE);
    assertThat(calls).containsExactly("ReadRound");
  }
}
