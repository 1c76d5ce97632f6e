package org.tallyring.shardserver.namespace;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.shardserver.peer.PeerChannels;

/** Collects the quota usage of namespaces from this shard and its peers. */
public final class NamespaceUsageReader {

  private static final long PEER_TIMEOUT_SECONDS = 2;

  private final String shardId;
  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final ShardRanges ranges;
  private final PeerChannels peers;

  public NamespaceUsageReader(
      String shardId,
      ClusterWatch watch,
      NamespaceDirectory namespaces,
      ShardRanges ranges,
      PeerChannels peers) {
    this.shardId = shardId;
    this.watch = watch;
    this.namespaces = namespaces;
    this.ranges = ranges;
    this.peers = peers;
  }

  /** The usage of a namespace on this shard, with the key count read from each range. */
  public static CompletableFuture<TellUseResponse> here(ShardRanges ranges, long uid) {
    return Calls.<RangeHandle, Long>toEach(
            ranges.all(), range -> range.read(engine -> engine.stats().keys(uid)))
        .thenApply(keysByRange -> {
          TellUseResponse.Builder usage = TellUseResponse.newBuilder();
          keysByRange.keySet().forEach(range -> usage.addRangeIds(range.rangeId()));
          long keys = keysByRange.values().stream().mapToLong(Long::longValue).sum();
          return usage.addUses(ranges.quotas().of(uid).use().setKeys(keys)).build();
        });
  }

  static CompletableFuture<TellUseResponse> fromPeer(
      PeerChannels peers, Member peer, TellUseRequest request) {
    return peers.call(peer, RangeServiceGrpc.getTellUseMethod(), request, PEER_TIMEOUT_SECONDS);
  }

  /** The usage of a namespace on each shard. Peers that do not respond are omitted. */
  private CompletableFuture<Map<String, TellUseResponse>> byShard(long uid) {
    TellUseRequest request = TellUseRequest.newBuilder().addNamespaceUids(uid).build();
    Map<String, Member> members = watch.view().members();
    return Calls.toEach(
        Sets.union(Set.of(shardId), members.keySet()),
        id ->
            id.equals(shardId)
                ? here(ranges, uid)
                : fromPeer(peers, Objects.requireNonNull(members.get(id)), request)
                    .handle(
                        (use, failure) -> failure == null && use.getUsesCount() == 1 ? use : null));
  }

  /** The cluster-wide usage of a namespace; fails if it does not exist. */
  public CompletableFuture<GetNamespaceUseResponse> of(String name) {
    return namespaces
        .find(name, List.of())
        .thenCompose(namespace ->
            byShard(namespace.getUid())
                .thenApply(uses -> sum(uses).setMetrics(namespace.getMetricsCount()).build()));
  }

  private GetNamespaceUseResponse.Builder sum(Map<String, TellUseResponse> byShard) {
    NamespaceUse use = NamespaceUse.getDefaultInstance();
    Multiset<Integer> read = HashMultiset.create();
    for (TellUseResponse usage : byShard.values()) {
      use = QuotaCoordinator.add(use, 1, usage.getUses(0));
      read.addAll(usage.getRangeIdsList());
    }
    ClusterView view = watch.view();
    Set<String> shards = new HashSet<>(Sets.union(view.members().keySet(), byShard.keySet()));
    Set<String> included = new HashSet<>(byShard.keySet());
    for (int rangeId = 0; rangeId < view.ranges().size(); rangeId++) {
      RangeRecord range = view.ranges().get(rangeId);
      // A moving range can be read nowhere, or twice. One that was never opened has no keys.
      if (range.getEpoch() > 0 && read.count(rangeId) != 1) {
        shards.add(range.getOwner());
        included.remove(range.getOwner());
      }
    }
    return GetNamespaceUseResponse.newBuilder()
        .setRate(use.getRate())
        .setKeys(use.getKeys())
        .setWatchers(use.getWatchers())
        .setBytesInFlight(use.getBytesInFlight())
        .setMemory(use.getMemory())
        .setShardsTotal(shards.size())
        .setShardsIncluded(included.size());
  }
}
