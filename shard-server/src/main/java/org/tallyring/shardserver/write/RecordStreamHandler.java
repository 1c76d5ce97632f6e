package org.tallyring.shardserver.write;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.overload.RequestMemory;
import org.tallyring.shardserver.admission.Sender;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.shardserver.peer.Calls;

/**
 * Handles one producer's stream.
 *
 * <p><b>Flow control.</b> Messages are requested from the transport only as earlier ones are
 * acknowledged, so at most {@value #MAX_IN_FLIGHT_MESSAGES} per stream are in the shard. A slow
 * disk applies backpressure through HTTP/2 instead of filling the heap. Responses are small, so
 * they are sent even if the producer reads slowly. A producer that leaves too many unread loses its
 * stream.
 *
 * <p><b>Coalescing.</b> A message may hold batches for many ranges. Responses are coalesced too,
 * but only within one loop turn, so that none waits for a slow range.
 *
 * <p><b>Ordering.</b> Batches for a range in this process queue on its loop in arrival order.
 * Batches that need forwarding or a namespace lookup are sent one at a time per range, because
 * those calls could overtake each other.
 */
public final class RecordStreamHandler implements StreamObserver<EncodedStreamRequest> {

  private static final Logger log = LoggerFactory.getLogger(RecordStreamHandler.class);

  private static final int MAX_IN_FLIGHT_MESSAGES = 128;

  /** Messages are requested in bulk, because each request wakes the connection's thread. */
  private static final int REQUEST_INCREMENT = 16;

  /** More than a cluster has ranges. Each gets a response, even if it is two bytes long. */
  private static final int MAX_TOGETHER = 5_000;

  private static final int MAX_UNREAD_BYTES = 8 << 20;

  /** The heap of a message in the transport's queue, besides its bytes. */
  private static final int QUEUED_MESSAGE_BYTES = 200;

  private final BatchRouter router;
  private final ServerCallStreamObserver<RecordStreamResponse> responses;

  /** Limits the namespaces that the producer may write to. */
  private final Call call = Call.current();

  private final Sender sender;

  private final Map<Integer, CompletableFuture<RecordStreamResponse>> sequentialTails =
      new HashMap<>();

  /** Serializes writes to the stream, because responses come from several loops. */
  private final SynchronizationContext context =
      new SynchronizationContext(
          (thread, e) -> log.error("Unexpected error in a producer stream", e));

  private final List<RecordStreamResponse> outbound = new ArrayList<>();
  private boolean advertisedCoalescing;
  private boolean coalesceResponses;
  private int inFlightBatches;

  /** The heap of the responses since the transport was last ready. */
  private long unreadBytes;

  /** Messages completed since the last request to the transport. */
  private int completedMessages;

  private boolean inputEnded;
  private boolean ended;

  /** Starts requesting messages. */
  public RecordStreamHandler(
      BatchRouter router, ServerCallStreamObserver<RecordStreamResponse> responses) {
    this.router = router;
    this.responses = responses;
    sender = new Sender(null, responses::isCancelled);
    responses.disableAutoRequest();
    responses.setOnCancelHandler(this::end);
    responses.request(MAX_IN_FLIGHT_MESSAGES);
  }

  /** Throws if a message has too many further batches. */
  static void checkTogether(int batches) {
    if (batches > MAX_TOGETHER) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "together",
          batches,
          "at most " + MAX_TOGETHER + " batches");
    }
  }

  @Override
  public void onNext(EncodedStreamRequest request) {
    checkTogether(request.getTogetherCount());
    int batches = 1 + request.getTogetherCount();
    AtomicInteger remaining = new AtomicInteger(batches);
    context.execute(() -> {
      inFlightBatches += batches;
      coalesceResponses |= batches > 1;
    });
    Loop.together(
        request.getSerializedSize(),
        () -> {
          receive(request, remaining);
          request.getTogetherList().forEach(each -> receive(each, remaining));
        });
  }

  private void receive(EncodedStreamRequest request, AtomicInteger remaining) {
    ReceivedBatch batch = BatchRouter.parse(request.getBatch());
    boolean blind = call.caller().writesBlind(batch.namespace());
    send(request.getSessionId(), blind ? batch.asBlind() : batch)
        .whenComplete((response, failure) ->
            context.execute(() -> respond(response, failure, remaining.decrementAndGet() == 0)));
  }

  private CompletableFuture<RecordStreamResponse> send(ByteString session, ReceivedBatch batch) {
    try {
      call.require(batch.namespace().isEmpty() ? Namespaces.DEFAULT : batch.namespace());
    } catch (StatusRuntimeException notPermitted) {
      return BatchRouter.refused(session, batch, notPermitted);
    }
    int rangeId = batch.rangeId();
    CompletableFuture<RecordStreamResponse> before = sequentialTails.get(rangeId);
    if (before != null && before.isDone()) {
      sequentialTails.remove(rangeId);
      before = null;
    }
    if (before == null && router.routesSynchronously(batch)) {
      return router.route(session, batch, sender);
    }
    CompletableFuture<RecordStreamResponse> after;
    if (before == null) {
      after = router.route(session, batch, sender);
    } else {
      RequestMemory memory = RequestMemory.ofStreamedMessage();
      try {
        memory.add(batch.bytes().size() + InFlightBudget.BYTES_PER_BATCH);
      } catch (StatusRuntimeException noHeap) {
        return BatchRouter.refused(session, batch, noHeap);
      }
      after =
          before
              .whenComplete((done, failure) -> memory.release())
              .thenCompose(done -> router.route(session, batch, sender));
    }
    sequentialTails.put(rangeId, after);
    return after;
  }

  /**
   * Sends or queues the response to a batch.
   *
   * @param last whether the batch was the last pending one of its message
   */
  private void respond(
      @Nullable RecordStreamResponse response, @Nullable Throwable failure, boolean last) {
    inFlightBatches--;
    if (ended || responses.isCancelled()) {
      return;
    }
    if (failure != null || response == null) {
      ended = true;
      responses.onError(
          Calls.toStatus(failure == null ? new IllegalStateException("no response") : failure));
      return;
    }
    if (coalesceResponses) {
      if (outbound.isEmpty()) {
        Loop.atEndOfTurn(() -> context.execute(this::flush));
      }
      outbound.add(response);
    } else {
      write(advertisedCoalescing ? response : response.toBuilder().setTakesTogether(true).build());
      advertisedCoalescing = true;
    }
    if (inputEnded && inFlightBatches == 0) {
      flush();
      complete();
    } else if (last && ++completedMessages == REQUEST_INCREMENT) {
      completedMessages = 0;
      responses.request(REQUEST_INCREMENT);
    }
  }

  private void flush() {
    if (outbound.isEmpty() || ended || responses.isCancelled()) {
      return;
    }
    RecordStreamResponse first = outbound.get(0);
    write(
        outbound.size() == 1
            ? first
            : first.toBuilder().addAllTogether(outbound.subList(1, outbound.size())).build());
    outbound.clear();
  }

  private void write(RecordStreamResponse response) {
    unreadBytes =
        responses.isReady() ? 0 : unreadBytes + response.getSerializedSize() + QUEUED_MESSAGE_BYTES;
    if (unreadBytes <= MAX_UNREAD_BYTES) {
      responses.onNext(response);
      return;
    }
    ended = true;
    responses.onError(
        Errors.of(
            Status.Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "the stream has too many unread responses. Read them while you send, and resend the batches without one"));
  }

  private void complete() {
    if (!ended) {
      ended = true;
      responses.onCompleted();
    }
  }

  @Override
  public void onError(Throwable cause) {
    end();
  }

  @Override
  public void onCompleted() {
    context.execute(() -> {
      inputEnded = true;
      if (inFlightBatches == 0) {
        flush();
        complete();
      }
    });
  }

  private void end() {
    context.execute(() -> ended = true);
  }
}
