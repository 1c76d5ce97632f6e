package org.tallyring.shardserver.event;

import io.grpc.Status.Code;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EventPosition;
import org.tallyring.proto.internal.v1.RangeServiceGrpc.RangeServiceStub;
import org.tallyring.proto.internal.v1.WatchRangeEventsRequest;
import org.tallyring.proto.internal.v1.WatchRangeEventsResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.RangeOwners;

/**
 * Serves one cluster-wide watch by merging a stream from each range owner, including this shard.
 *
 * <p><b>Positions.</b> The watch tracks the number of the last event sent for each range. A stream
 * that ends, or whose shard's ranges change, is reopened from those positions. Messages in flight
 * on the old stream are dropped and sent again, so the watcher receives each event once.
 *
 * <p><b>Flow control.</b> The next message is requested from an owner only after the previous one
 * has been sent to the watcher, so at most one message per owner is buffered.
 *
 * <p>Confined to one serial executor.
 */
final class EventWatch {

  private static final long REOPEN_MILLIS = 200;

  private final String cluster;
  private final int rangeCount;
  private final EventFilter filter;
  private final ServerCallStreamObserver<WatchEventsResponse> call;
  private final Function<String, RangeServiceStub> peers;
  private final ScheduledExecutorService executor;
  private final Consumer<EventWatch> onEnd;

  private final Map<Integer, Long> positions;

  /** Ranges whose position comes from the resume token and has not been confirmed by an owner. */
  private final Set<Integer> unconfirmed;

  private final Map<String, OwnerStream> streams = new HashMap<>();
  private Map<String, Set<Integer>> owned = Map.of();
  private boolean reopening;
  private boolean tokenSent;
  private boolean ended;

  /**
   * Sends nothing before the first {@link #follow}.
   *
   * @param positions where to resume; a range without one is watched from now on
   * @param peers returns a stub for a shard's address
   * @param onEnd called at least once when the watch ends
   */
  EventWatch(
      String cluster,
      int rangeCount,
      EventFilter filter,
      Map<Integer, Long> positions,
      ServerCallStreamObserver<WatchEventsResponse> call,
      Function<String, RangeServiceStub> peers,
      ScheduledExecutorService executor,
      Consumer<EventWatch> onEnd) {
    this.cluster = cluster;
    this.rangeCount = rangeCount;
    this.filter = filter;
    this.positions = new TreeMap<>(positions);
    this.unconfirmed = new HashSet<>(positions.keySet());
    this.call = call;
    this.peers = peers;
    this.executor = executor;
    this.onEnd = onEnd;
    call.setOnReadyHandler(() -> run(this::flush));
    call.setOnCancelHandler(() -> run(this::end));
  }

  /** Fails the watch if a step throws, so that a bug does not leave the watcher waiting forever. */
  private void run(Runnable step) {
    executor.execute(() -> {
      try {
        step.run();
      } catch (RuntimeException | Error e) {
        failNow(Calls.toStatus(e));
      }
    });
  }

  /** Reopens streams to match the range owners in a view. */
  void follow(ClusterView view) {
    Map<String, Set<Integer>> byAddress = new TreeMap<>();
    for (int rangeId = 0; rangeId < rangeCount; rangeId++) {
      int id = rangeId;
      RangeOwners.serving(view, id)
          .ifPresent(owner ->
              byAddress.computeIfAbsent(owner.getAddress(), address -> new TreeSet<>()).add(id));
    }
    run(() -> {
      owned = byAddress;
      reconcile();
    });
  }

  /** Ends the watch with an error. */
  void fail(Throwable error) {
    run(() -> failNow(error));
  }

  private void failNow(Throwable error) {
    if (!ended) {
      end();
      call.onError(error);
    }
  }

  private void end() {
    if (!ended) {
      ended = true;
      streams.values().forEach(OwnerStream::cancel);
      streams.clear();
      onEnd.accept(this);
    }
  }

  private void reconcile() {
    if (ended) {
      // The watch may have ended before it was registered.
      onEnd.accept(this);
      return;
    }
    streams
        .values()
        .removeIf(stream -> {
          boolean stale = !stream.ranges.equals(owned.get(stream.address));
          if (stale) {
            stream.cancel();
          }
          return stale;
        });
    owned.forEach((address, ranges) -> {
      if (!streams.containsKey(address)) {
        open(address, ranges);
      }
    });
  }

  private void open(String address, Set<Integer> ranges) {
    WatchRangeEventsRequest.Builder request = filter.toRequest();
    for (int rangeId : ranges) {
      EventPosition.Builder position = request.addPositionsBuilder().setRangeId(rangeId);
      Long number = positions.get(rangeId);
      if (number != null) {
        position.setNumber(number);
      }
    }
    OwnerStream stream = new OwnerStream(address, ranges);
    streams.put(address, stream);
    peers.apply(address).watchRangeEvents(request.build(), stream);
  }

  private void onStreamClosed(OwnerStream stream, @Nullable Throwable failure) {
    if (ended || !streams.remove(stream.address, stream)) {
      return;
    }
    if (failure != null
        && Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_BAD_RESUME_TOKEN
        && stream.ranges.stream().anyMatch(unconfirmed::contains)) {
      failNow(Errors.fromProto(Errors.toProto(failure)));
    } else if (!reopening) {
      reopening = true;
      executor.schedule(
          () ->
              run(() -> {
                reopening = false;
                reconcile();
              }),
          REOPEN_MILLIS,
          TimeUnit.MILLISECONDS);
    }
  }

  private void flush() {
    List.copyOf(streams.values()).forEach(OwnerStream::flush);
  }

  private void forward(WatchRangeEventsResponse message) {
    int rangeId = message.getPosition().getRangeId();
    long number = message.getPosition().getNumber();
    unconfirmed.remove(rangeId);
    Long before = positions.put(rangeId, number);
    boolean moved = before == null || before != number;
    boolean complete = positions.size() == rangeCount;
    if (message.getEventsCount() == 0
        && !message.hasGap()
        && !(complete && (moved || !tokenSent))) {
      return;
    }
    WatchEventsResponse.Builder response =
        WatchEventsResponse.newBuilder().addAllEvents(message.getEventsList());
    if (message.hasGap()) {
      response.addGaps(message.getGap());
    }
    if (complete) {
      tokenSent = true;
      response.setResumeToken(ResumeToken.of(cluster, positions));
    }
    call.onNext(response.build());
  }

  /** The error that a stopping shard sends; the watcher resumes at another shard. */
  static Throwable stopping() {
    return Errors.of(
        Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_NOT_READY,
        "this shard is stopping. Reconnect to another shard with the resume token");
  }

  /** The event stream from one owner. */
  private final class OwnerStream
      implements ClientResponseObserver<WatchRangeEventsRequest, WatchRangeEventsResponse> {

    final String address;
    final Set<Integer> ranges;
    private @Nullable ClientCallStreamObserver<WatchRangeEventsRequest> owner;
    private @Nullable WatchRangeEventsResponse buffered;

    OwnerStream(String address, Set<Integer> ranges) {
      this.address = address;
      this.ranges = ranges;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRangeEventsRequest> stream) {
      owner = stream;
      stream.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(WatchRangeEventsResponse message) {
      run(() -> {
        buffered = message;
        flush();
      });
    }

    void flush() {
      if (buffered != null && owner != null && streams.get(address) == this && call.isReady()) {
        WatchRangeEventsResponse message = buffered;
        buffered = null;
        forward(message);
        owner.request(1);
      }
    }

    @Override
    public void onError(Throwable failure) {
      run(() -> onStreamClosed(this, failure));
    }

    @Override
    public void onCompleted() {
      run(() -> onStreamClosed(this, null));
    }

    void cancel() {
      if (owner != null) {
        owner.cancel("the watch was closed", null);
      }
    }
  }
}
