package org.tallyring.shardserver.namespace;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.RangeRecord;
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

  /** The usage of namespaces on this shard, with the key counts read from each range. */
  public static CompletableFuture<TellUseResponse> here(ShardRanges ranges, List<Long> uids) {
    Map<Integer, CompletableFuture<long @Nullable []>> reads = new LinkedHashMap<>();
    for (RangeHandle range : ranges.all()) {
      reads.put(
          range.rangeId(),
          range.read(
              engine -> uids.stream().mapToLong(uid -> engine.stats().keys((long) uid)).toArray()));
    }
    return CompletableFuture.allOf(reads.values().toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              TellUseResponse.Builder usage = TellUseResponse.newBuilder();
              for (int i = 0; i < uids.size(); i++) {
                long keys = 0;
                for (CompletableFuture<long @Nullable []> read : reads.values()) {
                  long[] keyCounts = read.join();
                  keys += keyCounts == null ? 0 : keyCounts[i];
                }
                usage.addUses(ranges.quotas().of(uids.get(i)).use().setKeys(keys));
              }
              return usage
                  .addAllRangeIds(Maps.filterValues(reads, read -> read.join() != null).keySet())
                  .build();
            });
  }

  static CompletableFuture<TellUseResponse> fromPeer(
      PeerChannels peers, Member peer, TellUseRequest request) {
    return Calls.toFuture(
        peers
            .ranges(peer.getAddress())
            .withDeadlineAfter(PEER_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .tellUse(request));
  }

  /** The usage of namespaces on each other shard. Shards that do not respond are omitted. */
  private CompletableFuture<Map<String, TellUseResponse>> fromPeers(List<Long> uids) {
    TellUseRequest request = TellUseRequest.newBuilder().addAllNamespaceUids(uids).build();
    Map<String, CompletableFuture<TellUseResponse>> requests = new LinkedHashMap<>();
    for (Member member : watch.view().members().values()) {
      if (!member.getId().equals(shardId)) {
        requests.put(
            member.getId(),
            fromPeer(peers, member, request)
                .exceptionally(failure -> TellUseResponse.getDefaultInstance()));
      }
    }
    return CompletableFuture.allOf(requests.values().toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              Map<String, TellUseResponse> usage = new LinkedHashMap<>();
              requests.forEach(
                  (id, response) -> {
                    if (response.join().getUsesCount() == uids.size()) {
                      usage.put(id, response.join());
                    }
                  });
              return usage;
            });
  }

  /** The cluster-wide usage of a namespace; fails if it does not exist. */
  public CompletableFuture<GetNamespaceUseResponse> of(String name) {
    return namespaces
        .find(name, List.of())
        .thenCompose(
            namespace -> {
              List<Long> uid = List.of(namespace.getUid());
              return here(ranges, uid)
                  .thenCombine(
                      fromPeers(uid),
                      (own, others) -> {
                        others.put(shardId, own);
                        return sum(others).setMetrics(namespace.getMetricsCount()).build();
                      });
            });
  }

  private GetNamespaceUseResponse.Builder sum(Map<String, TellUseResponse> byShard) {
    GetNamespaceUseResponse.Builder sum = GetNamespaceUseResponse.newBuilder();
    Multiset<Integer> read = HashMultiset.create();
    for (TellUseResponse usage : byShard.values()) {
      add(sum, usage.getUses(0));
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
    return sum.setShardsTotal(shards.size()).setShardsIncluded(included.size());
  }

  private static void add(GetNamespaceUseResponse.Builder sum, NamespaceUse use) {
    sum.setRate(sum.getRate() + use.getRate())
        .setKeys(sum.getKeys() + use.getKeys())
        .setWatchers(sum.getWatchers() + use.getWatchers())
        .setBytesInFlight(sum.getBytesInFlight() + use.getBytesInFlight())
        .setMemory(sum.getMemory() + use.getMemory());
  }
}
