package org.tallyring.client.recording;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * One RecordStream to one shard, shared by the lanes of its ranges. The callbacks of gRPC may come
 * from any thread and go to the loop; everything else is confined to the loop.
 */
final class ShardStream
    implements ClientResponseObserver<EncodedStreamRequest, RecordStreamResponse> {

  /** What a stream tells, on the loop. After {@link #lost} it tells nothing more. */
  interface Listener {

    /** A batch was answered. */
    void answered(ShardStream stream, RecordStreamResponse response);

    /** Every batch that was sent has its response. */
    void drained(ShardStream stream);

    /** There is room to send again. */
    void ready(ShardStream stream);

    /** The stream has ended; batches that were not answered are in doubt. */
    void lost(ShardStream stream, @Nullable Throwable failure);
  }

  /** What is larger is worth a message of its own. */
  private static final int SMALL_BYTES = 4 << 10;

  private static final int TOGETHER_BYTES = 64 << 10;

  private final String address;
  private final EventLoop loop;
  private final Listener listener;

  /** What leaves together when the loop has done what it has to do now. */
  private final List<EncodedStreamRequest> leaving = new ArrayList<>();

  private int leavingBytes;

  /** The number of batches that were sent and have no response yet. */
  private int inFlight;

  /** Whether the shard has said that it takes several batches in a message. */
  private boolean takesTogether;

  private volatile @Nullable ClientCallStreamObserver<EncodedStreamRequest> call;
  private boolean ended;

  ShardStream(String address, EventLoop loop, Listener listener) {
    this.address = address;
    this.loop = loop;
    this.listener = listener;
  }

  String address() {
    return address;
  }

  /** Whether the stream is connected and the network keeps up with what was sent. */
  boolean isReady() {
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    return !ended && open != null && open.isReady();
  }

  /** Whether no batch is in flight. */
  boolean isIdle() {
    return inFlight == 0;
  }

  /** Sends a batch. Only while {@link #isReady()}: what is sent otherwise piles up in memory. */
  void send(EncodedStreamRequest request) {
    inFlight++;
    int bytes = request.getBatch().size();
    if (!takesTogether || bytes > SMALL_BYTES) {
      leave();
      write(request);
      return;
    }
    if (leaving.isEmpty()) {
      loop.execute(this::leave);
    }
    leaving.add(request);
    leavingBytes += bytes;
    if (leavingBytes > TOGETHER_BYTES) {
      leave();
    }
  }

  private void leave() {
    if (leaving.isEmpty()) {
      return;
    }
    EncodedStreamRequest first = leaving.get(0);
    write(
        leaving.size() == 1
            ? first
            : first.toBuilder().addAllTogether(leaving.subList(1, leaving.size())).build());
    leaving.clear();
    leavingBytes = 0;
  }

  private void write(EncodedStreamRequest request) {
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    if (!ended && open != null) {
      open.onNext(request);
    }
  }

  /** Ends the stream at once, as if it had broken. */
  void abort(String why) {
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    if (!ended && open != null) {
      open.cancel(why, null);
    }
    end(Status.CANCELLED.withDescription(why).asRuntimeException());
  }

  /** Tells the shard that nothing more will come, and listens no more. */
  void finish() {
    leave();
    ClientCallStreamObserver<EncodedStreamRequest> open = call;
    if (!ended && open != null) {
      open.onCompleted();
    }
    ended = true;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<EncodedStreamRequest> call) {
    this.call = call;
    call.setOnReadyHandler(
        () ->
            loop.execute(
                () -> {
                  if (!ended) {
                    listener.ready(this);
                  }
                }));
  }

  @Override
  public void onNext(RecordStreamResponse response) {
    loop.execute(
        () -> {
          if (!ended) {
            takesTogether |= response.getTakesTogether();
            inFlight -= 1 + response.getTogetherCount();
            listener.answered(this, response);
            response.getTogetherList().forEach(each -> listener.answered(this, each));
            if (isIdle()) {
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
