package org.tallyring.shardserver.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc.TopologyServiceImplBase;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.shardserver.coordination.Coordination;

/** Serves the topology from the latest cluster view. Slow watchers skip intermediate updates. */
final class TopologyEndpoint extends TopologyServiceImplBase {

  private final String cluster;
  private final Coordination coordination;
  private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();
  private volatile Set<String> neighbours = Set.of();

  TopologyEndpoint(String cluster, Coordination coordination) {
    this.cluster = cluster;
    this.coordination = coordination;
    coordination.watch().listen(view -> watchers.forEach(Watcher::offer));
    coordination.listenToSession(state -> watchers.forEach(Watcher::offer));
  }

  /** Registers the shards of this process and notifies the watchers. */
  void setColocated(List<String> shardIds) {
    neighbours = Set.copyOf(shardIds);
    watchers.forEach(Watcher::offer);
  }

  private Topology currentTopology() {
    return TopologyMessages.of(
        cluster, coordination.watch().view(), coordination.sessionState(), neighbours);
  }

  @Override
  public void getTopology(
      GetTopologyRequest request, StreamObserver<GetTopologyResponse> responses) {
    responses.onNext(GetTopologyResponse.newBuilder().setTopology(currentTopology()).build());
    responses.onCompleted();
  }

  @Override
  public void watchTopology(
      WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> responses) {
    Watcher watcher = new Watcher((ServerCallStreamObserver<WatchTopologyResponse>) responses);
    watcher.calls.setOnReadyHandler(watcher::offer);
    watcher.calls.setOnCancelHandler(() -> watchers.remove(watcher));
    watchers.add(watcher);
    watcher.offer();
  }

  /** Ends all watches, so that watchers fail over to another shard. */
  void close() {
    watchers.forEach(Watcher::end);
    watchers.clear();
  }

  private final class Watcher {
    private final ServerCallStreamObserver<WatchTopologyResponse> calls;
    private Topology sent = Topology.getDefaultInstance();
    private boolean ended;

    Watcher(ServerCallStreamObserver<WatchTopologyResponse> calls) {
      this.calls = calls;
    }

    synchronized void offer() {
      Topology now = currentTopology();
      if (!ended && !calls.isCancelled() && calls.isReady() && !now.equals(sent)) {
        sent = now;
        calls.onNext(WatchTopologyResponse.newBuilder().setTopology(now).build());
      }
    }

    synchronized void end() {
      if (!ended && !calls.isCancelled()) {
        ended = true;
        calls.onCompleted();
      }
    }
  }
}
