package org.tallyring.client.recording;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.Reachability;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * One RecordStream call for a shard, shared by the lanes of its ranges. It goes to that shard, or
 * to a relay: another server, which forwards the batches. gRPC callbacks may arrive on any thread
 * and are passed to the loop. Everything else is confined to the loop.
 */
final class ShardStream
    implements ClientResponseObserver<EncodedStreamRequest, RecordStreamResponse> {

  /** Receives stream events on the loop. {@link #lost} is the last event. */
  interface Listener {

    /** A batch has received its response. */
    void onResponse(ShardStream stream, RecordStreamResponse response);

    /** Every batch that was sent has its response. */
    void drained(ShardStream stream);

    /** Flow control allows sending again. */
    void ready(ShardStream stream);

    /** The stream has ended. Batches without a response are in doubt. */
    void lost(ShardStream stream, @Nullable Throwable failure);
  }

  /** A larger batch is sent in a message of its own. */
  private static final int SMALL_BYTES = 4 << 10;

  private static final int MAX_COALESCED_BYTES = 64 << 10;

  /** How long {@link #rerouteWhenDrained} waits for the responses in flight. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final String address;
  private final String server;
  private final BooleanSupplier shouldLeave;
  private final EventLoop loop;
  private final Listener listener;

  /** Small batches that are coalesced into one message after the loop's queued tasks have run. */
  private final List<EncodedStreamRequest> coalesced = new ArrayList<>();

  private int coalescedBytes;

  /** The number of batches that were sent and have no response yet. */
  private int inFlight;

  private volatile boolean idle = true;
  private final Round round;

  private volatile @Nullable ClientCallStreamObserver<EncodedStreamRequest> call;
  private boolean ended;
  private boolean verified;
  private long respondedAt;

  /** When the stream last became busy. */
  private long busySince;

  private boolean monitored;
  private boolean draining;
  private boolean rerouted;

  /**
   * @param address the shard's address
   * @param server the address that the call goes to
   * @param shouldLeave asked periodically while the stream waits for that server
   */
  ShardStream(
      String address,
      String server,
      BooleanSupplier shouldLeave,
      EventLoop loop,
      Listener listener) {
    this.address = address;
    this.server = server;
    this.shouldLeave = shouldLeave;
    this.loop = loop;
    this.listener = listener;
    respondedAt = loop.nanoTime();
    busySince = respondedAt;
    round = new Round(respondedAt);
  }

  Round round() {
    return round;
  }

  String address() {
    return address;
  }

  String server() {
    return server;
  }

  boolean isRelayed() {
    return !server.equals(address);
  }

  /** Whether the stream was ended in favor of another route, and not by a failure. */
  boolean wasRerouted() {
    return rerouted;
  }

  /** Checks the server for as long as the stream waits for its verification or a response. */
  void monitor() {
    if (!monitored) {
      monitored = true;
      loop.schedule(this::checkServer, Reachability.CHECK_INTERVAL);
    }
  }

  private void checkServer() {
    monitored = false;
    if (ended || (verified && idle)) {
      return;
    }
    long now = loop.nanoTime();
    long silentNanos = Math.min(now - busySince, now - respondedAt);
    if (silentNanos >= Reachability.CHECK_INTERVAL.toNanos() && shouldLeave.getAsBoolean()) {
      reroute();
    } else {
      monitor();
    }
  }

  /** Stops sending, and ends the stream after its last response, so that no batch is in doubt. */
  void rerouteWhenDrained() {
    if (idle) {
      reroute();
    } else if (!draining) {
      draining = true;
      loop.schedule(this::reroute, DRAIN_TIMEOUT);
    }
  }

  private void reroute() {
    if (!ended) {
      rerouted = true;
      abort("the batches take another route");
    }
  }

  /** Allows sending, once the shard is known to belong to the expected cluster. */
  void markVerified() {
    verified = true;
    if (isReady()) {
      listener.ready(this);
    }
  }

  /** Whether the stream is connected and verified, and flow control allows sending. */
  boolean isReady() {
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    return verified && !draining && !ended && open != null && open.isReady();
  }

  /** Aborts the stream if a batch that has waited this long needs a new one. */
  void abortIfOverdue(long waitedNanos, Duration batchTimeout) {
    long silentNanos = Math.min(waitedNanos, loop.nanoTime() - respondedAt);
    if (silentNanos > RecordingSettings.RESPONSE_TIMEOUT.toNanos()) {
      abort("no response for over " + RecordingSettings.RESPONSE_TIMEOUT.toSeconds() + " s");
    } else if (waitedNanos > batchTimeout.toNanos()) {
      abort("a batch has waited for over " + batchTimeout.toSeconds() + " s");
    }
  }

  /** Whether no batch is in flight. From any thread. */
  boolean isIdle() {
    return idle;
  }

  /**
   * Sends a batch. Call it only while {@link #isReady()}, because messages otherwise pile up in
   * memory.
   */
  void send(EncodedStreamRequest request, Batch batch) {
    if (inFlight++ == 0) {
      busySince = batch.pendingSince;
      monitor();
    }
    idle = false;
    int bytes = request.getBatch().size();
    if (batch.futures != null && bytes <= SMALL_BYTES) {
      round.add(batch.columns.rows(), inFlight, batch.pendingSince);
    }
    if (bytes > SMALL_BYTES) {
      flushCoalesced();
      write(request);
      return;
    }
    if (coalesced.isEmpty()) {
      loop.execute(this::flushCoalesced);
    }
    coalesced.add(request);
    coalescedBytes += bytes;
    if (coalescedBytes > MAX_COALESCED_BYTES) {
      flushCoalesced();
    }
  }

  private void flushCoalesced() {
    if (coalesced.isEmpty()) {
      return;
    }
    EncodedStreamRequest first = coalesced.get(0);
    write(
        coalesced.size() == 1
            ? first
            : first.toBuilder().addAllTogether(coalesced.subList(1, coalesced.size())).build());
    coalesced.clear();
    coalescedBytes = 0;
  }

  private void write(EncodedStreamRequest request) {
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    if (!ended && open != null) {
      open.onNext(request);
    }
  }

  /** Cancels the stream and reports it as lost. */
  void abort(String reason) {
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    if (!ended && open != null) {
      open.cancel(reason, null);
    }
    end(Status.CANCELLED.withDescription(reason).asRuntimeException());
  }

  /** Half-closes the stream and ignores further responses. */
  void finish() {
    flushCoalesced();
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    if (!ended && open != null) {
      open.onCompleted();
    }
    ended = true;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<EncodedStreamRequest> call) {
    this.call = call;
    call.setOnReadyHandler(() ->
        loop.execute(() -> {
          if (!ended) {
            listener.ready(this);
          }
        }));
  }

  @Override
  public void onNext(RecordStreamResponse response) {
    loop.execute(() -> {
      if (!ended) {
        respondedAt = loop.nanoTime();
        inFlight -= 1 + response.getTogetherCount();
        idle = inFlight == 0;
        round.responded(1 + response.getTogetherCount());
        listener.onResponse(this, response);
        response.getTogetherList().forEach(each -> listener.onResponse(this, each));
        if (isIdle()) {
          if (draining) {
            reroute();
          }
          listener.drained(this);
        }
      }
    });
  }

  @Override
  public void onError(Throwable failure) {
    loop.execute(() -> end(failure));
  }

  @Override
  public void onCompleted() {
    loop.execute(() -> end(null));
  }

  private void end(@Nullable Throwable failure) {
    if (!ended) {
      ended = true;
      listener.lost(this, failure);
    }
  }
}
