package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.tallyring.shardserver.grpc.ShardCluster.FIRST;
import static org.tallyring.shardserver.grpc.ShardCluster.SECOND;
import static org.tallyring.shardserver.grpc.ShardCluster.key;
import static org.tallyring.testkit.Waits.TIMEOUT;

import com.google.protobuf.ByteString;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.access.InFlightCalls;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;

final class DirectWritesTest {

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
    return cluster.services(FIRST).record(request.build(), deadline);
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
  void aRequestHoldsACallSlotUntilItEnds() {
    List<Runnable> tasks = new ArrayList<>();
    CompletableFuture<RecordResponse> response = new CompletableFuture<>();
    DirectWrites writes =
        new DirectWrites((request, until) -> response, new InFlightCalls(1), tasks::add);
    RecordRequest click = clicks(1, 1).build();
    CompletableFuture<RecordResponse> first = writes.record(click, deadline);
    tasks.remove(0).run();
    assertThat(Errors.reasonOf(catchThrowable(() -> writes.record(click, deadline).join())))
        .isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);

    response.complete(RecordResponse.getDefaultInstance());
    assertThat(first).isCompleted();
    assertThat(writes.record(click, deadline))
        .as("admitted, but not on the caller's thread")
        .isNotDone();
  }

  @Test
  void aClosedShardIsUnavailable() {
    DirectWrites writes =
        new DirectWrites(
            (request, until) -> new CompletableFuture<>(),
            new InFlightCalls(1),
            task -> {
              throw new RejectedExecutionException();
            });
    for (int count : List.of(1, 100)) {
      assertThat(
              Errors.reasonOf(
                  catchThrowable(() -> writes.record(clicks(1, count).build(), deadline).join())))
          .isEqualTo(ErrorReason.ERROR_REASON_NOT_READY);
    }
  }
}
