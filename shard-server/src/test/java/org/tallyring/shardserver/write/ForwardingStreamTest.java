package org.tallyring.shardserver.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status.Code;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceImplBase;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceStub;
import org.tallyring.proto.internal.v1.RecordForwardedRequest;
import org.tallyring.proto.internal.v1.RecordForwardedResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.RecordStreamResponse.Outcome;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.grpc.InProcessGrpc;
import org.tallyring.shardserver.loop.Loop;

/** Tests forwarding to a fake shard that responds on demand. */
final class ForwardingStreamTest {

  private static final int MEBIBYTE = 1 << 20;

  @RegisterExtension final InProcessGrpc grpc = new InProcessGrpc();

  private final List<Incoming> streams = new ArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private boolean reading = true;
  private ForwardingStream forwarding;

  private final class Incoming implements StreamObserver<RecordForwardedRequest> {

    private final ServerCallStreamObserver<RecordForwardedResponse> responses;
    private final List<RecordForwardedRequest> requests = new ArrayList<>();

    Incoming(StreamObserver<RecordForwardedResponse> responses) {
      this.responses = (ServerCallStreamObserver<RecordForwardedResponse>) responses;
      this.responses.setOnCancelHandler(() -> {});
      if (!reading) {
        this.responses.disableAutoRequest();
      }
    }

    @Override
    public void onNext(RecordForwardedRequest request) {
      requests.add(request);
    }

    void respond(int index) {
      RecordForwardedRequest request = requests.get(index);
      responses.onNext(
          RecordForwardedResponse.newBuilder()
              .setNumber(request.getNumber())
              .setResponse(
                  RecordStreamResponse.newBuilder()
                      .setRangeId(BatchRouter.parse(request.getBatch()).rangeId())
                      .setOutcome(Outcome.OUTCOME_APPLIED))
              .build());
    }

    @Override
    public void onError(Throwable cause) {}

    @Override
    public void onCompleted() {}
  }

  @BeforeEach
  void serve() {
    String name = InProcessServerBuilder.generateName();
    grpc.serve(
        name,
        builder ->
            builder.addService(
                new RangeServiceImplBase() {
                  @Override
                  public StreamObserver<RecordForwardedRequest> recordForwarded(
                      StreamObserver<RecordForwardedResponse> responses) {
                    streams.add(new Incoming(responses));
                    return streams.get(streams.size() - 1);
                  }
                }));
    RangeServiceStub stub = RangeServiceGrpc.newStub(grpc.channel(name));
    forwarding = new ForwardingStream(name, () -> stub, nanos::get);
  }

  private CompletableFuture<RecordStreamResponse.Builder> send(int rangeId) {
    return send(rangeId, 10);
  }

  private CompletableFuture<RecordStreamResponse.Builder> send(int rangeId, int keyBytes) {
    return forwarding.send(
        ByteString.EMPTY,
        ReceivedBatch.of(
            RecordBatch.newBuilder()
                .setRangeId(rangeId)
                .setKeys(ByteString.copyFrom(new byte[keyBytes]))
                .build()),
        null);
  }

  @Test
  void thePeerLearnsHowLongTheCallerWaits() {
    ReceivedBatch batch = ReceivedBatch.of(RecordBatch.getDefaultInstance());
    Deadline.Ticker frozen =
        new Deadline.Ticker() {
          @Override
          public long nanoTime() {
            return 0;
          }
        };
    for (int millis : List.of(700, -5, 60_000)) {
      var _ =
          forwarding.send(
              ByteString.EMPTY, batch, Deadline.after(millis, TimeUnit.MILLISECONDS, frozen));
    }

    assertThat(streams.get(0).requests)
        .map(RecordForwardedRequest::getTimeoutMillis)
        .containsExactly(700, 1, 10_000);
  }

  private static void expect(
      CompletableFuture<RecordStreamResponse.Builder> result,
      Outcome outcome,
      Code code,
      ErrorReason reason) {
    assertThat(result).isDone();
    RecordStreamResponse response = result.join().build();
    assertThat(response.getOutcome()).isEqualTo(outcome);
    assertThat(response.getError().getCode()).isEqualTo(code.value());
    assertThat(Errors.reasonOf(response.getError())).isEqualTo(reason);
    assertThat(Errors.retryDelayOf(Errors.fromProto(response.getError()))).isPresent();
  }

  @Test
  void batchesShareAStreamAndResponsesMayBeOutOfOrder() {
    var first = send(1);
    var second = send(2);
    var third = send(3);

    assertThat(streams).hasSize(1);
    streams.get(0).respond(2);
    streams.get(0).respond(0);
    assertThat(second).isNotDone();
    assertThat(first.join().getRangeId()).isEqualTo(1);
    assertThat(third.join().getRangeId()).isEqualTo(3);
    streams.get(0).respond(1);
    assertThat(second.join().getRangeId()).isEqualTo(2);
  }

  @Test
  void theBatchesOfATurnShareAMessage() {
    List<CompletableFuture<RecordStreamResponse.Builder>> results = new ArrayList<>();
    Runnable burst = () -> Collections.addAll(results, send(1), send(2));
    Loop.together(0, burst);
    Incoming peer = streams.get(0);
    peer.responses.onNext(RecordForwardedResponse.newBuilder().setNumber(1).build());
    Loop.together(0, burst);
    peer.responses.onNext(
        RecordForwardedResponse.newBuilder()
            .setNumber(2)
            .addTogether(RecordForwardedResponse.newBuilder().setNumber(4))
            .build());

    assertThat(peer.requests)
        .extracting(RecordForwardedRequest::getTogetherCount)
        .containsExactly(1, 1);
    assertThat(results)
        .extracting(CompletableFuture::isDone)
        .containsExactly(true, true, false, true);
  }

  @Test
  void theStreamOutlivesTheCallThatOpenedIt() {
    Context.CancellableContext call = Context.current().withCancellation();
    call.run(() -> send(1));
    var second = send(2);
    call.cancel(null);

    assertThat(streams.get(0).responses.isCancelled()).isFalse();
    streams.get(0).respond(1);
    assertThat(second.join().getRangeId()).isEqualTo(2);
  }

  @Test
  void aBrokenStreamLeavesPendingBatchesInDoubtAndIsReopened() {
    var first = send(1);
    var second = send(2);
    streams.get(0).respond(0);
    streams.get(0).responses.onError(Code.INTERNAL.toStatus().asRuntimeException());

    assertThat(first.join().getOutcome()).isEqualTo(Outcome.OUTCOME_APPLIED);
    expect(second, Outcome.OUTCOME_IN_DOUBT, Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT);
    var third = send(3);
    assertThat(streams).hasSize(2);
    streams.get(1).respond(0);
    assertThat(third.join().getRangeId()).isEqualTo(3);
  }

  @Test
  void aGracefulCloseRejectsPendingBatchesAsRetryable() {
    var first = send(1);
    streams.get(0).responses.onCompleted();

    expect(
        first,
        Outcome.OUTCOME_REFUSED,
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF);
    var second = send(2);
    streams.get(1).respond(0);
    assertThat(second.join().getRangeId()).isEqualTo(2);
  }

  @Test
  void rejectsBatchesBeyond16MebibytesInFlight() {
    List<CompletableFuture<RecordStreamResponse.Builder>> held = new ArrayList<>();
    for (int i = 0; i < 15; i++) {
      held.add(send(1, MEBIBYTE));
    }
    var beyond = send(2, 2 * MEBIBYTE);

    expect(
        beyond,
        Outcome.OUTCOME_REFUSED,
        Code.RESOURCE_EXHAUSTED,
        ErrorReason.ERROR_REASON_OVERLOADED);
    assertThat(held).noneMatch(CompletableFuture::isDone);
    assertThat(streams.get(0).requests).hasSize(15);
    streams.get(0).respond(0);
    streams.get(0).respond(1);
    assertThat(send(2, 2 * MEBIBYTE)).isNotDone();
    assertThat(streams.get(0).requests).hasSize(16);
  }

  @Test
  void aTimedOutBatchIsInDoubtWithoutAffectingOthers() {
    var first = send(1);
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(6));
    var second = send(2);
    forwarding.checkTimeouts();
    assertThat(first).isNotDone();
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(5));
    forwarding.checkTimeouts();

    expect(first, Outcome.OUTCOME_IN_DOUBT, Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT);
    assertThat(second).isNotDone();
    streams.get(0).respond(0);
    streams.get(0).respond(1);
    assertThat(second.join().getRangeId()).isEqualTo(2);
    assertThat(streams).hasSize(1);
  }

  @Test
  void cancelsTheStreamWhenThePeerStopsReading() {
    reading = false;
    var first = send(1);
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(6));
    var second = send(2);
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(5));
    forwarding.checkTimeouts();

    expect(first, Outcome.OUTCOME_IN_DOUBT, Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT);
    expect(second, Outcome.OUTCOME_IN_DOUBT, Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT);
    assertThat(streams.get(0).responses.isCancelled()).isTrue();
    reading = true;
    var third = send(3);
    streams.get(1).respond(0);
    assertThat(third.join().getRangeId()).isEqualTo(3);
  }
}
