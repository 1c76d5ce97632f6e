package org.tallyring.client.topology;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.transport.call.LocalShard;

/**
 * One stream of topology snapshots from one server. gRPC callbacks may arrive on any thread and are
 * passed to the loop. Everything else is confined to the loop.
 */
final class Subscription
    implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {

  /** Receives the events of a subscription on the loop. {@link #ended} is the last event. */
  interface Listener {

    void received(Subscription from, Topology message);

    void ended(Subscription subscription, @Nullable Throwable failure);
  }

  private static final Duration FIRST_SNAPSHOT_TIMEOUT = Duration.ofSeconds(5);

  final String address;
  final long startedAt;

  /** The last valid snapshot; null before the first. The listener sets it. */
  @Nullable ClusterTopology latest;

  private final EventLoop loop;
  private final Listener listener;
  private volatile Consumer<String> cancel = reason -> {};
  private boolean ended;

  Subscription(String address, EventLoop loop, Listener listener) {
    this.address = address;
    this.loop = loop;
    this.listener = listener;
    startedAt = loop.nanoTime();
  }

  /** Opens the stream. A failure is reported asynchronously. */
  void start(ShardChannels channels) {
    try {
      TopologyServiceGrpc.newStub(channels.channel(address))
          .watchTopology(WatchTopologyRequest.getDefaultInstance(), this);
    } catch (IllegalArgumentException malformedAddress) {
      onError(malformedAddress);
      return;
    }
    loop.schedule(
        () -> {
          if (latest == null) {
            abandon("no topology within " + FIRST_SNAPSHOT_TIMEOUT.toSeconds() + " s");
          }
        },
        FIRST_SNAPSHOT_TIMEOUT);
  }

  /** Opens the stream of a shard in this process. */
  void start(LocalShard shard) {
    Runnable end = shard.watchTopology(this);
    cancel = reason -> end.run();
  }

  /** Cancels the stream, unless it has ended. */
  void abandon(String reason) {
    if (!ended) {
      cancel.accept(reason);
    }
    end(Status.CANCELLED.withDescription(reason).asRuntimeException());
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> call) {
    cancel = reason -> call.cancel(reason, null);
  }

  @Override
  public void onNext(WatchTopologyResponse message) {
    loop.execute(() -> {
      if (!ended) {
        listener.received(this, message.getTopology());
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
      listener.ended(this, failure);
    }
  }
}
