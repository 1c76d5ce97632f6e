package org.tallyring.aggregator.fake;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;

/** Serves {@link FakeShards} over in-process channels. Calls complete synchronously. */
public final class FakeCluster implements Cluster, AutoCloseable {

  private final FakeShards shards;
  private final Map<String, Server> servers = new HashMap<>();
  private final Map<String, ManagedChannel> channels = new HashMap<>();
  private final List<Consumer<TopologySnapshot>> listeners = new ArrayList<>();
  private TopologySnapshot snapshot = TopologySnapshot.UNKNOWN;
  private int doubts;

  /** Starts the given shards and publishes the topology. */
  public FakeCluster(FakeShards shards, String... shardIds) {
    this.shards = shards;
    for (String shardId : shardIds) {
      start(shardId);
    }
    publish();
  }

  /** Starts a shard; {@link #publish()} adds it to the topology snapshot. */
  public void start(String shardId) {
    String address = InProcessServerBuilder.generateName();
    InProcessServerBuilder builder = InProcessServerBuilder.forName(address).directExecutor();
    shards.services(shardId).forEach(builder::addService);
    try {
      servers.put(shardId, builder.build().start());
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    shards.join(shardId, address);
  }

  /** Stops a shard without updating the topology snapshot. */
  public void stop(String shardId) {
    Server server = servers.remove(shardId);
    if (server != null) {
      server.shutdownNow();
    }
  }

  /** Removes a running shard from the topology and fails its calls, as the topology feed does. */
  public void drop(String shardId) {
    String address = snapshot.addresses().get(shardId);
    shards.leave(shardId);
    publish();
    Objects.requireNonNull(channels.remove(address)).shutdownNow();
  }

  /** Publishes the current topology to the listeners. */
  public void publish() {
    snapshot = TopologySnapshot.of(shards.topology());
    listeners.forEach(listener -> listener.accept(snapshot));
  }

  /** Returns how often the topology snapshot was reported as possibly stale. */
  public int doubts() {
    return doubts;
  }

  @Override
  public TopologySnapshot topology() {
    return snapshot;
  }

  @Override
  public Watch watch(Consumer<TopologySnapshot> listener) {
    listeners.add(listener);
    listener.accept(snapshot);
    return () -> listeners.remove(listener);
  }

  @Override
  public Channel channel(String address) {
    return channels.computeIfAbsent(
        address,
        name ->
            InProcessChannelBuilder.forName(name)
                .directExecutor()
                .intercept(new NoCollectionDeadline())
                .build());
  }

  @Override
  public void doubt() {
    doubts++;
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    servers.values().forEach(Server::shutdownNow);
  }

  /**
   * A collection has 200 ms of real time, which a slow host exceeds while virtual time is paused.
   */
  private static final class NoCollectionDeadline implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      boolean collects = method.equals(RangeServiceGrpc.getCollectTopKMethod());
      return next.newCall(method, collects ? options.withDeadline(null) : options);
    }
  }
}
