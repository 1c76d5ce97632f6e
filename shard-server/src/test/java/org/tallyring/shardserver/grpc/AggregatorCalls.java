package org.tallyring.shardserver.grpc;

import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.v1.Topology;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ranking.RangeRankings;

/** Gives the simulation the responses that a shard sends to an aggregator. */
public final class AggregatorCalls {
  private AggregatorCalls() {}

  public static Topology topology(ClusterView view) {
    return TopologyMessages.of("simulation", view, SessionState.CONNECTED, Set.of());
  }

  public static Function<CollectTopKRequest, CompletableFuture<CollectTopKResponse>> rankings(
      String shardId, ShardRanges ranges, ClusterWatch watch, InstantSource clock) {
    return new RangeRankings(shardId, ranges, () -> watch.view().namespaces(), clock)::collect;
  }
}
