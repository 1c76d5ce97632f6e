package org.tallyring.shardserver.write;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status.Code;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceStub;
import org.tallyring.proto.internal.v1.RecordForwardedRequest;
import org.tallyring.proto.internal.v1.RecordForwardedResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.loop.Loop;
import org.tallyring.shardserver.memory.InFlightBudget;
import org.tallyring.transport.call.SendTracker;

/**
 * Forwards batches to one peer over a single stream. A call per batch would cost more than the
 * batch itself, because most forwarded batches hold one increment. The small batches of one loop
 * turn share a message.
 *
 * <p><b>Outcomes.</b> The peer's response decides a batch's outcome. If the stream breaks, or the
 * response takes longer than {@value #TIMEOUT_SECONDS} s, the batch is in doubt. If the peer closes
 * the stream gracefully, or there never was a connection, it has not processed the pending batches:
 * they are rejected and safe to retry. The next batch opens a new stream.
 *
 * <p><b>Backpressure.</b> At most {@value #MAX_BYTES} bytes are in flight; further batches are
 * rejected with a retry delay. There is no other flow control, because one stalled range must not
 * block the others.
 *
 * <p><b>Threading.</b> All work runs in a synchronization context, on the calling thread, with no
 * lock held.
 */
final class ForwardingStream {

  private static final Logger log = LoggerFactory.getLogger(ForwardingStream.class);

  private static final long TIMEOUT_SECONDS = 10;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
  private static final long TIMEOUT_MILLIS = TimeUnit.SECONDS.toMillis(TIMEOUT_SECONDS);
  private static final int MAX_BYTES = 16 << 20;
  static final int MAX_COALESCED_BYTES = 16 << 10;
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final String address;
  private final Supplier<RangeServiceStub> stubs;
  private final LongSupplier ticker;
  private final SynchronizationContext context =
      new SynchronizationContext(
          (thread, e) -> log.error("Unexpected error while forwarding batches", e));

  /** Sorted by number, which is also deadline order. */
  private final TreeMap<Long, PendingBatch> pending = new TreeMap<>();

  private int pendingBytes;
  private long lastNumber;
  private @Nullable Outgoing stream;

  private record PendingBatch(
      CompletableFuture<RecordStreamResponse.Builder> result, int bytes, long deadlineNanos) {}

  /**
   * Opens no stream before the first batch.
   *
   * @param stubs called for each new stream, because an earlier channel may be closed; the stub
   *     should use a direct executor
   * @param ticker a monotonic clock, in nanoseconds
   */
  ForwardingStream(String address, Supplier<RangeServiceStub> stubs, LongSupplier ticker) {
    this.address = address;
    this.stubs = stubs;
    this.ticker = ticker;
  }

  /** Forwards a batch, which the peer drops after the deadline. The future never fails. */
  CompletableFuture<RecordStreamResponse.Builder> send(
      ByteString session, ReceivedBatch batch, @Nullable Deadline deadline) {
    CompletableFuture<RecordStreamResponse.Builder> result = new CompletableFuture<>();
    long millis = deadline == null ? TIMEOUT_MILLIS : deadline.timeRemaining(TimeUnit.MILLISECONDS);
    int timeoutMillis = (int) Longs.constrainToRange(millis, 1, TIMEOUT_MILLIS);
    context.execute(() -> send(session, batch, timeoutMillis, result));
    return result;
  }

  private void send(
      ByteString session,
      ReceivedBatch batch,
      int timeoutMillis,
      CompletableFuture<RecordStreamResponse.Builder> result) {
    int bytes = batch.bytes().size() + InFlightBudget.BYTES_PER_BATCH;
    if (pendingBytes > 0 && pendingBytes + bytes > MAX_BYTES) {
      result.complete(
          BatchResponses.refused(
              Errors.retryable(
                  Code.RESOURCE_EXHAUSTED,
                  ErrorReason.ERROR_REASON_OVERLOADED,
                  "too many bytes are in flight to the shard at " + address + ". Retry later",
                  RETRY_DELAY)));
      return;
    }
    long number = ++lastNumber;
    pending.put(number, new PendingBatch(result, bytes, ticker.getAsLong() + TIMEOUT_NANOS));
    pendingBytes += bytes;
    Outgoing open = stream;
    if (open == null) {
      open = new Outgoing();
      stream = open;
      open(open);
    }
    open.send(
        RecordForwardedRequest.newBuilder()
            .setSessionId(session)
            .setBatch(batch.bytes())
            .setNumber(number)
            .setTimeoutMillis(timeoutMillis)
            .build());
  }

  /** Uses the root context, so that the stream is not cancelled with the call that opened it. */
  private void open(Outgoing opening) {
    Context.ROOT.run(() -> {
      RangeServiceStub stub = stubs.get();
      ClientCalls.asyncBidiStreamingCall(
          stub.getChannel()
              .newCall(
                  RangeServiceGrpc.getRecordForwardedMethod(),
                  opening.sending.with(stub.getCallOptions())),
          opening);
    });
  }

  private void onResponse(RecordForwardedResponse response) {
    PendingBatch sent = pending.remove(response.getNumber());
    // A late response to a batch that has already timed out is ignored.
    if (sent != null) {
      pendingBytes -= sent.bytes();
      sent.result().complete(response.getResponse().toBuilder());
    }
  }

  private void onStreamEnded(Outgoing endedStream, RecordStreamResponse.Builder outcome) {
    if (stream != endedStream) {
      return;
    }
    stream = null;
    List<PendingBatch> remaining = List.copyOf(pending.values());
    pending.clear();
    pendingBytes = 0;
    remaining.forEach(sent -> sent.result().complete(outcome.clone()));
  }

  /** Completes timed-out batches as in doubt. Call periodically. */
  void checkTimeouts() {
    context.execute(this::expirePending);
  }

  private void expirePending() {
    long now = ticker.getAsLong();
    boolean timedOut = false;
    for (Iterator<PendingBatch> oldest = pending.values().iterator(); oldest.hasNext(); ) {
      PendingBatch sent = oldest.next();
      if (sent.deadlineNanos() - now > 0) {
        break;
      }
      timedOut = true;
      oldest.remove();
      pendingBytes -= sent.bytes();
      sent.result().complete(noResponse("timed out after " + TIMEOUT_SECONDS + " s"));
    }
    // Cancel the stream if the peer is not reading, or batches would pile up in its send buffer.
    Outgoing open = stream;
    if (timedOut && open != null && !open.call.isReady()) {
      String reason = "it is not reading batches";
      open.call.cancel(reason, null);
      onStreamEnded(open, noResponse(reason));
    }
  }

  private RecordStreamResponse.Builder noResponse(String reason) {
    return BatchResponses.inDoubt("shard at " + address + " did not respond (" + reason + ")");
  }

  private RecordStreamResponse.Builder unreachable(String reason) {
    return BatchResponses.refused(
        Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
            "shard at " + address + " cannot be reached: " + reason + ". Retry",
            RETRY_DELAY));
  }

  /** One gRPC call to the peer. */
  private final class Outgoing
      implements ClientResponseObserver<RecordForwardedRequest, RecordForwardedResponse> {

    private final SendTracker sending = new SendTracker();
    private final List<RecordForwardedRequest> coalesced = new ArrayList<>();
    private int coalescedBytes;

    @SuppressWarnings("NullAway.Init")
    private ClientCallStreamObserver<RecordForwardedRequest> call;

    void send(RecordForwardedRequest request) {
      if (coalescedBytes + request.getSerializedSize() > MAX_COALESCED_BYTES) {
        flush();
      }
      coalesced.add(request);
      coalescedBytes += request.getSerializedSize();
      if (coalesced.size() == 1) {
        Loop.atEndOfTurn(() -> context.execute(this::flush));
      }
    }

    private void flush() {
      if (!coalesced.isEmpty() && stream == this) {
        call.onNext(
            coalesced.get(0).toBuilder()
                .addAllTogether(coalesced.subList(1, coalesced.size()))
                .build());
      }
      coalesced.clear();
      coalescedBytes = 0;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<RecordForwardedRequest> opening) {
      call = opening;
    }

    @Override
    public void onNext(RecordForwardedResponse response) {
      context.execute(() -> {
        onResponse(response);
        response.getTogetherList().forEach(ForwardingStream.this::onResponse);
      });
    }

    @Override
    public void onError(Throwable failure) {
      String reason = String.valueOf(failure.getMessage());
      context.execute(() ->
          onStreamEnded(this, sending.mayHaveSent() ? noResponse(reason) : unreachable(reason)));
    }

    @Override
    public void onCompleted() {
      context.execute(() ->
          onStreamEnded(
              this,
              BatchResponses.refused(
                  Errors.retryable(
                      Code.UNAVAILABLE,
                      ErrorReason.ERROR_REASON_RANGE_IN_HANDOFF,
                      "shard at " + address + " no longer accepts batches. Retry",
                      RETRY_DELAY))));
    }
  }
}
