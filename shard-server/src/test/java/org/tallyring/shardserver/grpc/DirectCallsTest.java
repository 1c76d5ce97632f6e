package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.key;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.ScanRequest;
import org.tallyring.proto.internal.v1.ScanServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.write.WriteQueue;
import org.tallyring.transport.call.DeadlineQueue;
import org.tallyring.transport.call.DirectMethods;

final class DirectCallsTest {

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private final Deadline deadline = Deadline.after(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  private ShardCluster cluster;

  @BeforeEach
  void startCluster() {
    cluster = new ShardCluster(grpc);
  }

  private static RecordRequest.Builder clicks(int id, int count) {
    RecordRequest.Builder request =
        RecordRequest.newBuilder().setRequestId(ShardCluster.session(id));
    for (int i = 0; i < count; i++) {
      request.addIncrementsBuilder().setKey(key(i % 3)).setMetric("clicks");
    }
    return request;
  }

  private CompletableFuture<RecordResponse> direct(RecordRequest.Builder request) {
    return direct(CounterServiceGrpc.getRecordMethod(), request.build());
  }

  private <Q, R> CompletableFuture<R> direct(MethodDescriptor<Q, R> method, Q request) {
    return Objects.requireNonNull(cluster.services(FIRST).directMethods().find(method))
        .start(request, deadline, () -> false);
  }

  private <Q, R> void assertSameError(MethodDescriptor<Q, R> method, Q request) {
    assertThat(Errors.toProto(catchThrowable(() -> direct(method, request).join())))
        .isEqualTo(
            Errors.toProto(
                catchThrowable(() ->
                    ClientCalls.blockingUnaryCall(
                        cluster.channel(FIRST), method, CallOptions.DEFAULT, request))));
  }

  private RecordResponse overGrpc(RecordRequest.Builder request) throws Exception {
    // The in-process transport does not serialize.
    return CounterServiceGrpc.newBlockingStub(cluster.channel(SECOND))
        .record(RecordRequest.parseFrom(request.build().toByteArray()));
  }

  @Test
  void concurrentRequestsHaveTheirOwnOutcomesAndAreDeduplicatedOverGrpc() throws Exception {
    List<CompletableFuture<RecordResponse>> responses =
        IntStream.rangeClosed(1, 40).parallel().mapToObj(n -> direct(clicks(n, n))).toList();
    for (int n = 1; n <= 40; n++) {
      assertThat(responses.get(n - 1).get())
          .isEqualTo(RecordResponse.newBuilder().setApplied(n).build());
      assertThat(overGrpc(clicks(n, n)))
          .isEqualTo(RecordResponse.newBuilder().setDuplicate(n).build());
    }
  }

  @Test
  void aRetryOverGrpcIsADuplicateDespiteAnUnpairedSurrogate() throws Exception {
    RecordRequest.Builder request = clicks(1, 2).setPartial(true);
    request.getIncrementsBuilder(0).putLabels("title", "truncated " + Character.MIN_HIGH_SURROGATE);
    assertThat(direct(request).get().getApplied()).isEqualTo(1);
    assertThat(overGrpc(request).getDuplicate()).isEqualTo(1);
  }

  @Test
  void aWriteWhoseCallerHasLeftCountsNothing() throws Exception {
    var write =
        Objects.requireNonNull(
            cluster.services(FIRST).directMethods().find(CounterServiceGrpc.getRecordMethod()));

    assertThat(
            Errors.reasonOf(
                catchThrowable(
                    () -> write.start(clicks(1, 30).build(), deadline, () -> true).join())))
        .isEqualTo(ErrorReason.ERROR_REASON_DEADLINE);
    assertThat(overGrpc(clicks(1, 30)))
        .isEqualTo(RecordResponse.newBuilder().setApplied(30).build());
  }

  @Test
  void errorsEqualThoseOfTheRpc() {
    for (RecordRequest.Builder request :
        List.of(
            clicks(1, 0),
            clicks(2, 1).setNamespace("missing"),
            clicks(3, 30).setClusterId("other"),
            clicks(4, 1).addIncrements(Increment.getDefaultInstance()),
            clicks(5, 1)
                .addIncrements(
                    Increment.newBuilder().setKey(ByteString.copyFrom(new byte[4 << 20]))))) {
      assertThat(Errors.toProto(catchThrowable(() -> direct(request).join())))
          .isEqualTo(Errors.toProto(catchThrowable(() -> overGrpc(request))));
    }
  }

  @Test
  void readsEqualThoseOfTheRpcs() {
    direct(clicks(1, 10)).join();
    for (int keys : List.of(3, 1000)) {
      GetCountsRequest.Builder request = GetCountsRequest.newBuilder().setMetric("clicks");
      request.getWindowBuilder().setWindow(Window.WINDOW_ALL);
      IntStream.range(0, keys).forEach(i -> request.addKeys(key(i % 3)));
      assertThat(
              direct(CounterServiceGrpc.getGetCountsMethod(), request.build())
                  .join()
                  .getCountsList())
          .hasSize(keys)
          .isEqualTo(
              CounterServiceGrpc.newBlockingStub(cluster.channel(SECOND))
                  .getCounts(request.build())
                  .getCountsList());
      assertSameError(
          CounterServiceGrpc.getGetCountsMethod(), request.setMetric("missing").build());
    }
    assertSameError(CounterServiceGrpc.getGetSeriesMethod(), GetSeriesRequest.getDefaultInstance());
    assertSameError(ScanServiceGrpc.getScanMethod(), ScanRequest.getDefaultInstance());
  }

  @Test
  void writesThatWaitForAThreadAreBounded() {
    List<Runnable> tasks = new ArrayList<>();
    var writes = writesOn(tasks::add);
    RecordRequest click = clicks(1, 1).build();
    writes.start(click, deadline, () -> true).cancel(false);

    assertThat(
            Errors.reasonOf(
                catchThrowable(() -> writes.start(click, deadline, () -> false).join())))
        .isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    tasks.remove(0).run();
    assertThat(writes.start(click, deadline, () -> false))
        .as("admitted, but not on the caller's thread")
        .isNotDone();
  }

  private static DirectMethods.Handler<RecordRequest, RecordResponse> writesOn(Executor executor) {
    return DirectCalls.write(
        new WriteQueue(
            (request, sender) -> new CompletableFuture<>(),
            1,
            executor,
            new DeadlineQueue((task, delay) -> {}, () -> 0)));
  }

  @Test
  void aClosedShardIsUnavailable() {
    var writes =
        writesOn(task -> {
          throw new RejectedExecutionException();
        });
    for (int count : List.of(1, 100)) {
      assertThat(
              Errors.reasonOf(
                  catchThrowable(
                      () -> writes.start(clicks(1, count).build(), deadline, () -> false).join())))
          .isEqualTo(ErrorReason.ERROR_REASON_NOT_READY);
    }
  }
}
