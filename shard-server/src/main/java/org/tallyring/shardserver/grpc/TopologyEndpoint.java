package org.tallyring.shardserver.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc.TopologyServiceImplBase;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.transport.call.LocalShard;

/**
 * Serves the topology from the latest cluster view. Slow watchers skip intermediate updates.
 *
 * <p>An update is built once for all watchers. It is not sent on the coordination thread, which
 * also delivers lease proofs.
 */
final class TopologyEndpoint extends TopologyServiceImplBase {

  /** A failover changes each range twice. With many watchers, a delay coalesces those updates. */
  private static final int WATCHERS_PER_MILLI_OF_DELAY = 10;

  private static final int MAX_DELAY_MILLIS = 250;

  private final String cluster;
  private final Coordination coordination;
  private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
  private final Executor executor;
  private final AtomicBoolean publishScheduled = new AtomicBoolean();
  private volatile Topology latest = Topology.getDefaultInstance();
  private volatile Set<String> neighbours = Set.of();
  private volatile boolean closed;

  TopologyEndpoint(String cluster, Coordination coordination, Executor executor) {
    this.executor = executor;
    this.cluster = cluster;
    this.coordination = coordination;
    coordination.watch().listen(view -> schedulePublish());
    coordination.listenToSession(state -> schedulePublish());
  }

  /** Registers the shards of this process and notifies the watchers. */
  void setColocated(List<String> shardIds) {
    neighbours = Set.copyOf(shardIds);
    schedulePublish();
  }

  private void schedulePublish() {
    if (watchers.isEmpty() || !publishScheduled.compareAndSet(false, true)) {
      return;
    }
    int delay = Math.min(watchers.size() / WATCHERS_PER_MILLI_OF_DELAY, MAX_DELAY_MILLIS);
    Executor sender =
        delay == 0
            ? executor
            : CompletableFuture.delayedExecutor(delay, TimeUnit.MILLISECONDS, executor);
    sender.execute(() -> {
      publishScheduled.set(false);
      refresh();
      watchers.forEach(Watcher::offer);
    });
  }

  /** An unchanged topology keeps its identity, so that watchers compare it in constant time. */
  private synchronized Topology refresh() {
    Topology now =
        TopologyMessages.of(
            cluster, coordination.watch().view(), coordination.sessionState(), neighbours);
    if (!now.equals(latest)) {
      latest = now;
    }
    return latest;
  }

  @Override
  public void getTopology(
      GetTopologyRequest request, StreamObserver<GetTopologyResponse> responses) {
    responses.onNext(GetTopologyResponse.newBuilder().setTopology(refresh()).build());
    responses.onCompleted();
  }

  @Override
  public void watchTopology(
      WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> responses) {
    var call = (ServerCallStreamObserver<WatchTopologyResponse>) responses;
    Watcher watcher = new Watcher(call, () -> !call.isCancelled() && call.isReady());
    call.setOnReadyHandler(watcher::offer);
    call.setOnCancelHandler(watcher::remove);
    add(watcher);
  }

  /** See {@link LocalShard#watchTopology}. */
  Runnable watchInProcess(StreamObserver<WatchTopologyResponse> responses) {
    Watcher watcher = new Watcher(responses, () -> true);
    add(watcher);
    if (closed) {
      watcher.end();
    }
    return watcher::remove;
  }

  private void add(Watcher watcher) {
    watchers.add(watcher);
    refresh();
    watcher.offer();
  }

  /** Ends all watches, so that watchers fail over to another shard. */
  void close() {
    closed = true;
    watchers.forEach(Watcher::end);
  }

  private final class Watcher {
    private final StreamObserver<WatchTopologyResponse> responses;
    private final BooleanSupplier ready;
    private Topology sent = Topology.getDefaultInstance();

    Watcher(StreamObserver<WatchTopologyResponse> responses, BooleanSupplier ready) {
      this.responses = responses;
      this.ready = ready;
    }

    synchronized void offer() {
      Topology now = latest;
      if (watchers.contains(this) && ready.getAsBoolean() && !now.equals(sent)) {
        sent = now;
        responses.onNext(WatchTopologyResponse.newBuilder().setTopology(now).build());
      }
    }

    void remove() {
      watchers.remove(this);
    }

    synchronized void end() {
      if (watchers.remove(this)) {
        responses.onCompleted();
      }
    }
  }
}
