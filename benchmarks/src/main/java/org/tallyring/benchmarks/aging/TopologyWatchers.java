package org.tallyring.benchmarks.aging;

import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.tallyring.client.channel.ShardChannels;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;

/**
 * Watches the topology as idle clients do: each on its own connection, and on the next shard after
 * a failure.
 */
final class TopologyWatchers implements AutoCloseable {

  private final List<String> shards;
  private final List<ShardChannels> connections = new ArrayList<>();
  private final Semaphore started = new Semaphore(0);
  private volatile boolean closed;

  TopologyWatchers(List<String> shards) {
    this.shards = shards;
  }

  /** Returns once each watcher has received the topology. */
  void start(int watchers) throws IOException, InterruptedException {
    for (int i = 0; i < watchers; i++) {
      ShardChannels channels = new ShardChannels();
      connections.add(channels);
      new Watcher(channels, i).watchNextShard();
      if (!started.tryAcquire(1, TimeUnit.MINUTES)) {
        throw new IOException("watcher " + i + " has received no topology");
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    connections.forEach(ShardChannels::close);
  }

  private final class Watcher implements StreamObserver<WatchTopologyResponse> {
    private final ShardChannels channels;
    private int shard;
    private boolean received;

    Watcher(ShardChannels channels, int shard) {
      this.channels = channels;
      this.shard = shard;
    }

    void watchNextShard() {
      if (!closed) {
        TopologyServiceGrpc.newStub(channels.channel(shards.get(shard++ % shards.size())))
            .withWaitForReady()
            .watchTopology(WatchTopologyRequest.getDefaultInstance(), this);
      }
    }

    @Override
    public void onNext(WatchTopologyResponse response) {
      if (!received) {
        received = true;
        started.release();
      }
    }

    @Override
    public void onError(Throwable failure) {
      watchNextShard();
    }

    @Override
    public void onCompleted() {
      watchNextShard();
    }
  }
}
