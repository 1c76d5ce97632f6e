package org.tallyring.aggregator.route;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.TopologyFeed;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.transport.call.LocalShard;

/** Discovers the cluster through the addresses of seed shards. Thread-safe. */
public final class SeededCluster implements Cluster, AutoCloseable {

  /** Long enough for a probe to time out. */
  private static final Duration PROBING = Duration.ofSeconds(2);

  private final EventLoop loop;
  private final ShardChannels channels;
  private final TopologyFeed feed;
  private final List<Consumer<TopologySnapshot>> listeners = new CopyOnWriteArrayList<>();
  private volatile TopologySnapshot snapshot = TopologySnapshot.UNKNOWN;

  /**
   * Starts discovery.
   *
   * @param seeds shard addresses, {@code host:port}; at least one
   * @param channels channels to the shards; closed by {@link #close}
   * @param loop runs the topology listeners; not closed by {@link #close}
   */
  public SeededCluster(List<String> seeds, ShardChannels channels, EventLoop loop) {
    this.loop = loop;
    this.channels = channels;
    feed = new TopologyFeed(seeds, channels, loop, new SecureRandom());
    feed.addListener(topology -> {
      snapshot = TopologySnapshot.of(topology.message());
      listeners.forEach(listener -> listener.accept(snapshot));
    });
    feed.start();
    feed.watchShards();
  }

  @Override
  public TopologySnapshot topology() {
    return snapshot;
  }

  @Override
  public Watch watch(Consumer<TopologySnapshot> listener) {
    loop.execute(() -> {
      listeners.add(listener);
      if (snapshot.isKnown()) {
        listener.accept(snapshot);
      }
    });
    return () -> loop.execute(() -> listeners.remove(listener));
  }

  @Override
  public Channel channel(String address) {
    return new Channel() {
      @Override
      public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        Channel channel =
            isLongOperation(method) ? channels.lastingChannel(address) : channels.channel(address);
        return feed.withinCluster(address, channel).newCall(method, options);
      }

      @Override
      public String authority() {
        return address;
      }
    };
  }

  /** No other shard can resume a snapshot, a restore or a verification, so they outlast a pause. */
  private static boolean isLongOperation(MethodDescriptor<?, ?> method) {
    return AdminServiceGrpc.SERVICE_NAME.equals(method.getServiceName())
        && method.getType() != MethodDescriptor.MethodType.UNARY
        && !method
            .getFullMethodName()
            .equals(AdminServiceGrpc.getWatchEventsMethod().getFullMethodName());
  }

  @Override
  public void doubt() {
    feed.resubscribe();
  }

  @Override
  public void abortCallsToSilentShards() {
    loop.execute(() -> {
      List<String> shards = List.copyOf(snapshot.addresses().values());
      long endsAt = loop.nanoTime() + PROBING.toNanos();
      for (String shard : shards) {
        feed.reachability()
            .monitor(
                shard, shards, () -> loop.nanoTime() - endsAt < 0, () -> channels.abort(shard));
      }
    });
  }

  /** Reads the topology from a shard of this process. */
  public void watchInProcess(String address, LocalShard shard) {
    feed.watchInProcess(address, shard);
  }

  /** Retries discovery immediately. Call it when a seed shard has just started. */
  public void retryDiscovery() {
    feed.tryNow();
  }

  /** Closes the topology feed and the channels. Calls in flight fail. */
  @Override
  public void close() {
    feed.close();
    channels.close();
  }
}
