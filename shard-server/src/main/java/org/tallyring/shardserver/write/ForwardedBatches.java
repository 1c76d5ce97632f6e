package org.tallyring.shardserver.write;

import io.grpc.Deadline;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.RecordForwardedRequest;
import org.tallyring.proto.internal.v1.RecordForwardedResponse;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.peer.Calls;

/**
 * Handles the stream of batches that one peer forwards to this shard. Responses are sent in
 * completion order. The batches in flight are bounded by the peer's limit and by this shard's
 * in-flight budget.
 */
public final class ForwardedBatches implements StreamObserver<RecordForwardedRequest> {

  private static final Logger log = LoggerFactory.getLogger(ForwardedBatches.class);

  private final BatchRouter router;
  private final ServerCallStreamObserver<RecordForwardedResponse> responses;

  /** Serializes writes to the stream, because responses come from several loops. */
  private final SynchronizationContext context =
      new SynchronizationContext(
          (thread, e) -> log.error("Unexpected error while handling forwarded batches", e));

  private final List<RecordForwardedResponse> outbound = new ArrayList<>();
  private int outboundBytes;
  private int inFlight;
  private boolean ending;
  private boolean ended;

  /**
   * Attaches to a stream.
   *
   * @param onEnd called when the stream is closed or cancelled
   */
  public ForwardedBatches(
      BatchRouter router,
      ServerCallStreamObserver<RecordForwardedResponse> responses,
      Consumer<ForwardedBatches> onEnd) {
    this.router = router;
    this.responses = responses;
    responses.setOnCancelHandler(() -> onEnd.accept(this));
    responses.setOnCloseHandler(() -> onEnd.accept(this));
  }

  @Override
  public void onNext(RecordForwardedRequest request) {
    RecordStreamHandler.checkTogether(request.getTogetherCount());
    Loop.together(
        request.getSerializedSize(),
        () -> {
          receive(request);
          request.getTogetherList().forEach(this::receive);
        });
  }

  private void receive(RecordForwardedRequest request) {
    ReceivedBatch batch = BatchRouter.parse(request.getBatch());
    context.execute(() -> receive(request, batch));
  }

  private void receive(RecordForwardedRequest request, ReceivedBatch batch) {
    if (ending || ended) {
      return;
    }
    inFlight++;
    int millis = request.getTimeoutMillis();
    Deadline deadline = millis <= 0 ? null : Deadline.after(millis, TimeUnit.MILLISECONDS);
    router
        .receiveForwarded(
            request.getSessionId(), batch, new Sender(deadline, responses::isCancelled))
        .whenComplete((response, failure) ->
            context.execute(() -> respond(request.getNumber(), response, failure)));
  }

  private void respond(
      long number, @Nullable RecordStreamResponse response, @Nullable Throwable failure) {
    inFlight--;
    if (ended || responses.isCancelled()) {
      return;
    }
    if (failure != null || response == null) {
      ended = true;
      responses.onError(
          Calls.toStatus(failure == null ? new IllegalStateException("no response") : failure));
      return;
    }
    if (outboundBytes + response.getSerializedSize() > ForwardingStream.MAX_COALESCED_BYTES) {
      flush();
    }
    outboundBytes += response.getSerializedSize();
    outbound.add(
        RecordForwardedResponse.newBuilder().setNumber(number).setResponse(response).build());
    if (outbound.size() == 1) {
      Loop.atEndOfTurn(() -> context.execute(this::flush));
    }
    endIfDrained();
  }

  private void flush() {
    if (!outbound.isEmpty() && !ended && !responses.isCancelled()) {
      responses.onNext(
          outbound.get(0).toBuilder().addAllTogether(outbound.subList(1, outbound.size())).build());
    }
    outbound.clear();
    outboundBytes = 0;
  }

  @Override
  public void onError(Throwable cause) {
    context.execute(() -> ended = true);
  }

  @Override
  public void onCompleted() {
    end();
  }

  /** Closes the stream gracefully: batches in flight get responses, and later ones are ignored. */
  public void end() {
    context.execute(() -> {
      ending = true;
      endIfDrained();
    });
  }

  private void endIfDrained() {
    if (ending && !ended && inFlight == 0) {
      flush();
      ended = true;
      responses.onCompleted();
    }
  }
}
