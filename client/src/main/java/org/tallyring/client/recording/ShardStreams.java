package org.tallyring.client.recording;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.channel.Reachability;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.recording.EncodedStream;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/**
 * The open streams, one per shard. Confined to the loop.
 *
 * <p>While a shard is avoided, its stream goes to a relay, because every server forwards batches to
 * their owners. The stream still carries only that shard's ranges. If the shard is down, its
 * batches therefore block no others in the relay, and leave the stream when their ranges move.
 */
final class ShardStreams implements ShardStream.Listener {

  private static final Logger logger = LoggerFactory.getLogger(ShardStreams.class);

  /**
   * gRPC's default of 32 KiB holds only two batches, so the network would keep waiting for the
   * loop.
   */
  private static final int READY_BELOW_BYTES = 256 << 10;

  private final TopologyFeed feed;
  private final ShardChannels channels;
  private final Reachability reachability;
  private final EventLoop loop;
  private final ShardStream.Listener lanes;
  private final Map<String, ShardStream> streams = new HashMap<>();
  private final Set<String> warned = new HashSet<>();
  private final Set<ShardStream> connected = new HashSet<>();

  /** The shards whose last stream went to a relay. */
  private final Set<String> relayed = new HashSet<>();

  /** Rotates the relays, so that one that fails is not chosen again and again. */
  private int nextRelay;

  /** The size of {@code connected}, for other threads. */
  private volatile int connections;

  /**
   * @param lanes receives the events of all streams
   */
  ShardStreams(
      TopologyFeed feed, ShardChannels channels, EventLoop loop, ShardStream.Listener lanes) {
    this.feed = feed;
    this.channels = channels;
    this.loop = loop;
    this.lanes = lanes;
    reachability = feed.reachability();
  }

  /**
   * Returns the stream for a shard, opening it if necessary. A failure to open is reported
   * asynchronously as a lost stream.
   */
  ShardStream to(String address) {
    ShardStream open = streams.get(address);
    if (open != null) {
      return open;
    }
    feed.watchShards();
    String server = chooseServer(address);
    ShardStream stream =
        new ShardStream(
            address, server, () -> reachability.shouldLeave(server, feed.servers()), loop, this);
    streams.put(address, stream);
    reachability.probe(server);
    stream.monitor();
    try {
      var _ =
          ClientCalls.asyncBidiStreamingCall(
              channels
                  .channel(server)
                  .newCall(
                      EncodedStream.METHOD,
                      CallOptions.DEFAULT.withOnReadyThreshold(READY_BELOW_BYTES)),
              stream);
      verify(stream);
    } catch (IllegalArgumentException | IllegalStateException failure) {
      stream.onError(failure);
    }
    return stream;
  }

  private String chooseServer(String shard) {
    List<String> relays = reachability.alternatives(shard, feed.servers());
    return relays.isEmpty() ? shard : relays.get(Math.floorMod(nextRelay++, relays.size()));
  }

  /** Ends the relayed streams of the shards that are no longer avoided. Call it periodically. */
  void leaveRelays() {
    for (ShardStream stream : List.copyOf(streams.values())) {
      if (stream.isRelayed() && !reachability.isAvoided(stream.address())) {
        stream.rerouteWhenDrained();
      }
    }
  }

  /**
   * Checks the shard's cluster, because a stream can reach a new one before the feed does. A
   * restored cluster has the counts but not the sessions, so it could count a retry twice.
   */
  private void verify(ShardStream stream) {
    TopologyServiceGrpc.newStub(channels.channel(stream.server()))
        .getTopology(
            GetTopologyRequest.getDefaultInstance(),
            new StreamObserver<>() {
              @Override
              public void onNext(GetTopologyResponse response) {
                loop.execute(() -> admit(stream, response.getTopology()));
              }

              @Override
              public void onError(Throwable failure) {
                loop.execute(() -> stream.abort(ShardChannels.textOf(failure)));
              }

              @Override
              public void onCompleted() {}
            });
  }

  private void admit(ShardStream stream, Topology ofShard) {
    if (Objects.requireNonNull(feed.current()).isOtherCluster(ofShard)) {
      stream.abort("the shard belongs to another cluster");
    } else {
      reachability.responded(stream.server());
      logRoute(stream);
      stream.markVerified();
    }
  }

  private void logRoute(ShardStream stream) {
    if (stream.isRelayed() && relayed.add(stream.address())) {
      logger.info(
          "The shard at {} does not respond, so its batches go through {}.",
          stream.address(),
          stream.server());
    } else if (!stream.isRelayed() && relayed.remove(stream.address())) {
      logger.info("Batches go directly to the shard at {} again.", stream.address());
    }
  }

  /** Whether the awaited batches of a stream wait for a {@link Round} in flight. */
  boolean isHeld(ShardStream stream, long now) {
    for (ShardStream other : streams.values()) {
      if (stream.round().waitsFor(other.round(), now)) {
        return true;
      }
    }
    return false;
  }

  /** The number of connected streams. May be called from any thread. */
  int connections() {
    return connections;
  }

  /** Closes all streams gracefully. */
  void close() {
    streams.values().forEach(ShardStream::finish);
    streams.clear();
    connected.clear();
    connections = 0;
  }

  @Override
  public void onResponse(ShardStream stream, RecordStreamResponse response) {
    warned.remove(stream.address());
    lanes.onResponse(stream, response);
  }

  @Override
  public void drained(ShardStream stream) {
    lanes.drained(stream);
  }

  @Override
  public void ready(ShardStream stream) {
    // The first ready event means that the stream is connected.
    if (connected.add(stream)) {
      connections = connected.size();
    }
    lanes.ready(stream);
  }

  @Override
  public void lost(ShardStream stream, @Nullable Throwable failure) {
    streams.remove(stream.address(), stream);
    connected.remove(stream);
    connections = connected.size();
    if (!stream.wasRerouted() && warned.add(stream.address())) {
      logger.warn(
          "Lost the stream to {}: {}. Unacknowledged batches are retried, through another server if necessary; no action is needed unless writes fail.",
          stream.server(),
          failure == null ? "the server ended it" : failure.getMessage());
    }
    lanes.lost(stream, failure);
  }
}
