package org.tallyring.shardserver.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.TellTimeResponse;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.failure.Peers;
import org.tallyring.shardserver.ownership.term.HandOffRequests;
import org.tallyring.shardserver.ownership.term.HandOffResult;
import org.tallyring.shardserver.shard.Shard;

/** A process's calls to shards. */
final class SimulatedPeers implements Peers, HandOffRequests {
  static final String HEARTBEATS = "heartbeats";
  static final String CALLS = "other peer calls";

  private final SimulatedCluster cluster;
  private final SimulatedThread thread;

  SimulatedPeers(SimulatedCluster cluster, SimulatedProcess process) {
    this.cluster = cluster;
    this.thread = process.newThread();
  }

  private <T> CompletableFuture<T> call(
      String kind, String id, Function<Shard, CompletableFuture<T>> handler) {
    cluster.timeline.trace.count(kind);
    return cluster.shard(id).call(thread, handler);
  }

  @Override
  public HandOffRequests handOffs() {
    return this;
  }

  @Override
  public void expect(String owner) {}

  @Override
  public CompletableFuture<Optional<HandOffResult>> handOff(String owner, int rangeId, long epoch) {
    return call(CALLS, owner, shard -> shard.ranges().handOff(rangeId, epoch, thread.process.name))
        // The response has no epoch, so the caller assumes the one that it sent.
        .thenApply(result ->
            result.map(left -> new HandOffResult(epoch, left.increments(), left.stoppedMillis())));
  }

  @Override
  public CompletableFuture<TellTimeResponse> heartbeat(Member peer) {
    return call(
        HEARTBEATS,
        peer.getId(),
        shard -> {
          SimulatedShard responder = cluster.shard(peer.getId());
          return completedFuture(
              TellTimeResponse.newBuilder()
                  .setNowMillis(responder.process.clock().wall().millis())
                  .setLacksCoordination(!responder.coordination.isResponsive())
                  .build());
        });
  }

  /** The simulation has no connection that could stall while the heartbeats pass. */
  @Override
  public Set<String> checkCalls(Set<String> addresses) {
    return Set.of();
  }

  @Override
  public void probe(Member peer) {
    var _ = call(CALLS, peer.getId(), shard -> completedFuture(true));
  }

  @Override
  public CompletableFuture<List<RangeStatus>> listRanges(Member peer) {
    return call(CALLS, peer.getId(), shard -> shard.listing().own());
  }
}
