package org.tallyring.aggregator.route;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.fake.FakeCluster;
import org.tallyring.aggregator.fake.FakeShards;
import org.tallyring.aggregator.fake.ManualEventLoop;
import org.tallyring.aggregator.fake.MovableClock;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.transport.call.DirectMethods;

final class RecordCallsTest {

  private static final RecordResponse APPLIED = RecordResponse.newBuilder().setApplied(1).build();

  private final FakeShards shards =
      new FakeShards(new MovableClock("2026-01-15T10:30:00Z"), 4, "a", "b", "c");
  private final FakeCluster cluster = new FakeCluster(shards, "a", "b", "c");

  /** The addresses of the gRPC calls, and "direct" for the others. */
  private final List<String> called = new ArrayList<>();

  private final ManualEventLoop loop = new ManualEventLoop();
  private final ShardCalls calls =
      new ShardCalls(
          new Cluster() {
            @Override
            public TopologySnapshot topology() {
              return cluster.topology();
            }

            @Override
            public Watch watch(Consumer<TopologySnapshot> listener) {
              return cluster.watch(listener);
            }

            @Override
            public Channel channel(String address) {
              called.add(address);
              return cluster.channel(address);
            }

            @Override
            public void doubt() {}
          },
          loop);
  private final RecordCalls writes = new RecordCalls(cluster, calls);

  @AfterEach
  void stop() {
    cluster.close();
  }

  private String address(String shard) {
    return Objects.requireNonNull(cluster.topology().addresses().get(shard));
  }

  private RecordRequest click(int range) {
    String key =
        IntStream.range(0, 100)
            .mapToObj(n -> "key-" + n)
            .filter(each -> shards.rangeOf(each) == range)
            .findFirst()
            .orElseThrow();
    return RecordRequest.newBuilder()
        .addIncrements(
            Increment.newBuilder().setMetric("clicks").setKey(ByteString.copyFromUtf8(key)))
        .build();
  }

  private RecordRequest clickWithId() {
    return click(0).toBuilder().setRequestId(ByteString.copyFrom(new byte[16])).build();
  }

  private void inProcess(CompletableFuture<RecordResponse> response) {
    calls.addInProcessShard(
        address("a"),
        new InProcessShard(
            DirectMethods.NONE.with(
                CounterServiceGrpc.getRecordMethod(),
                (request, deadline, cancelled) -> {
                  called.add("direct");
                  return response;
                }),
            () -> true,
            loop,
            () -> Runnable::run));
  }

  private List<String> routesOf(RecordRequest request) {
    called.clear();
    for (int i = 0; i < 6; i++) {
      writes.record(request, TIMEOUT).join();
    }
    return called;
  }

  private static ErrorReason reason(CompletableFuture<?> call) {
    return call.handle((response, failure) -> Errors.reasonOf(failure)).join();
  }

  @Test
  void aSingleIncrementGoesToItsOwner() {
    assertThat(routesOf(click(1))).containsOnly(address("b"));
    assertThat(routesOf(click(2))).containsOnly(address("c"));
  }

  @Test
  void theShardOfThisProcessGetsEveryWriteUnlessTheOwnerIsSilent() {
    inProcess(CompletableFuture.completedFuture(APPLIED));
    RecordRequest batch = click(0).toBuilder().mergeFrom(click(1)).build();
    assertThat(routesOf(click(1))).containsOnly("direct");
    assertThat(routesOf(batch)).containsOnly("direct");

    assertThat(calls.to(address("b"), CounterServiceGrpc.getRecordMethod(), batch, Duration.ZERO))
        .failsWithin(TIMEOUT);
    assertThat(routesOf(click(1))).containsOnly("direct", address("c"));
    assertThat(routesOf(batch)).containsOnly("direct", address("c"));
    assertThat(routesOf(click(2))).containsOnly("direct");

    calls.to(address("b"), CounterServiceGrpc.getRecordMethod(), batch, TIMEOUT).join();
    assertThat(routesOf(batch)).containsOnly("direct");
  }

  @Test
  void theShardOfThisProcessIsNeverSilent() {
    inProcess(CompletableFuture.completedFuture(APPLIED));
    var method = AdminServiceGrpc.getGetNamespaceMethod();
    GetNamespaceRequest lookup = GetNamespaceRequest.getDefaultInstance();

    assertThat(calls.to(address("a"), method, lookup, Duration.ZERO)).failsWithin(TIMEOUT);
    assertThat(calls.hasSilentShard()).isFalse();

    assertThat(calls.to(address("b"), method, lookup, Duration.ZERO)).failsWithin(TIMEOUT);
    assertThat(calls.hasSilentShard()).isTrue();
  }

  @Test
  void aStreamGoesToTheOwnerThenToThisProcessThenToAnyShardThatResponds() {
    inProcess(CompletableFuture.completedFuture(APPLIED));
    assertThat(streamRoutesOf(1)).containsOnly(address("b"));
    assertThat(streamRoutesOf(-1)).containsOnly(address("a"));

    assertThat(
            calls.to(address("b"), CounterServiceGrpc.getRecordMethod(), click(1), Duration.ZERO))
        .failsWithin(TIMEOUT);
    assertThat(streamRoutesOf(1)).containsOnly(address("a"));

    shards.leave("a");
    cluster.publish();
    assertThat(streamRoutesOf(0)).containsOnly(address("c"));
    assertThat(streamRoutesOf(1)).containsOnly(address("c"));
  }

  private List<String> streamRoutesOf(int range) {
    return IntStream.range(0, 6)
        .mapToObj(i -> Objects.requireNonNull(writes.streamAddress(range)))
        .toList();
  }

  @Test
  void whenTheShardDropsOutOnlyARequestWithAnIdIsSentAgain() {
    inProcess(new CompletableFuture<>());
    CompletableFuture<RecordResponse> withId = writes.record(clickWithId(), TIMEOUT);
    CompletableFuture<RecordResponse> withoutId = writes.record(click(0), TIMEOUT);
    cluster.publish();
    assertThat(withId).isNotDone();

    shards.leave("a");
    cluster.publish();

    assertThat(withId.join()).isEqualTo(APPLIED);
    assertThat(reason(withoutId)).isEqualTo(ErrorReason.ERROR_REASON_IN_DOUBT);
    assertThat(shards.recorded()).containsExactly(Marks.resent(clickWithId()));
    assertThat(routesOf(click(0))).doesNotContain("direct");
  }

  @Test
  void failsOverFromAShardWithoutZooKeeper() {
    inProcess(
        CompletableFuture.failedFuture(
            Errors.of(
                Status.Code.UNAVAILABLE, ErrorReason.ERROR_REASON_NO_SESSION, "disconnected")));
    assertThat(writes.record(clickWithId(), TIMEOUT).join()).isEqualTo(APPLIED);
    assertThat(reason(writes.record(click(0), TIMEOUT)))
        .isEqualTo(ErrorReason.ERROR_REASON_NO_SESSION);
  }

  @Test
  void aDirectCallTimesOutWithoutCompletingTheShardsFuture() {
    CompletableFuture<RecordResponse> response = new CompletableFuture<>();
    inProcess(response);
    CompletableFuture<RecordResponse> call = writes.record(clickWithId(), TIMEOUT);
    loop.advance(TIMEOUT);

    assertThat(reason(call)).isEqualTo(ErrorReason.ERROR_REASON_DEADLINE);
    assertThat(response).isNotDone();
  }
}
