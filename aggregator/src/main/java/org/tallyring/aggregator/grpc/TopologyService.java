package org.tallyring.aggregator.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.TopologySnapshot;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.GetTopologyResponse;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;

/** Serves the aggregator's current view of the topology. */
public final class TopologyService extends TopologyServiceGrpc.TopologyServiceImplBase {

  private final Cluster cluster;

  public TopologyService(Cluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public void getTopology(
      GetTopologyRequest request, StreamObserver<GetTopologyResponse> observer) {
    TopologySnapshot snapshot = cluster.topology();
    if (!snapshot.isKnown()) {
      observer.onError(ShardCalls.noShard());
      return;
    }
    observer.onNext(GetTopologyResponse.newBuilder().setTopology(snapshot.topology()).build());
    observer.onCompleted();
  }

  @Override
  public void watchTopology(
      WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> observer) {
    new Watcher((ServerCallStreamObserver<WatchTopologyResponse>) observer).begin();
  }

  /** One subscriber. If it is slow, a newer topology replaces the unsent one. */
  private final class Watcher {

    private final ServerCallStreamObserver<WatchTopologyResponse> subscriber;
    private @Nullable TopologySnapshot unsent;

    Watcher(ServerCallStreamObserver<WatchTopologyResponse> subscriber) {
      this.subscriber = subscriber;
    }

    void begin() {
      subscriber.setOnReadyHandler(this::send);
      Cluster.Watch watch = cluster.watch(this::update);
      subscriber.setOnCancelHandler(watch::close);
    }

    private synchronized void update(TopologySnapshot newest) {
      unsent = newest;
      send();
    }

    private synchronized void send() {
      if (unsent != null && subscriber.isReady() && !subscriber.isCancelled()) {
        WatchTopologyResponse message =
            WatchTopologyResponse.newBuilder().setTopology(unsent.topology()).build();
        unsent = null;
        subscriber.onNext(message);
      }
    }
  }
}
