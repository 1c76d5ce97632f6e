package org.tallyring.shardserver.namespace;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceUseRequest;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.ShardParts;

/** Collects the quota usage of namespaces from this shard and its peers. Blocks. */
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

  /** Serves a peer, which polls for the changes of all quotas or requests one namespace's usage. */
  public TellUseResponse serve(TellUseRequest request) {
    if (request.hasSince()) {
      return ranges.quotas().exchange(request);
    }
    if (request.getNamespaceUidsCount() != 1) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "namespace_uids",
          request.getNamespaceUidsCount(),
          "1");
    }
    return here(request.getNamespaceUids(0));
  }

  /** The usage of a namespace on this shard, with the key count read from each range. */
  private TellUseResponse here(long uid) {
    TellUseResponse.Builder usage = TellUseResponse.newBuilder();
    Map<RangeHandle, CompletableFuture<@Nullable Long>> reads =
        Maps.toMap(ranges.all(), range -> range.read(engine -> engine.stats().keys(uid)));
    long keys = 0;
    for (var read : reads.entrySet()) {
      Long ofRange = await(read.getValue());
      if (ofRange != null) {
        usage.addRangeIds(read.getKey().rangeId());
        keys += ofRange;
      }
    }
    return usage.addUses(ranges.quotas().of(uid).use().setKeys(keys)).build();
  }

  static CompletableFuture<TellUseResponse> fromPeer(
      PeerChannels peers, Member peer, TellUseRequest request) {
    return peers.call(peer, RangeServiceGrpc.getTellUseMethod(), request, PEER_TIMEOUT_SECONDS);
  }

  /** The usage of a namespace on each shard. Peers that do not respond are omitted. */
  private Map<String, TellUseResponse> byShard(long uid) {
    TellUseRequest request = TellUseRequest.newBuilder().addNamespaceUids(uid).build();
    var parts =
        new ShardParts<>(shardId, watch, peers, RangeServiceGrpc.getTellUseMethod(), this::serve);
    Map<String, TellUseResponse> uses =
        parts.from(id -> true, request, PEER_TIMEOUT_SECONDS, failure -> null);
    uses.values().removeIf(use -> use.getUsesCount() != 1);
    // A suspected shard is no member, and may still hold keys.
    uses.computeIfAbsent(shardId, own -> here(uid));
    return uses;
  }

  /** The cluster-wide usage of a namespace; fails if it does not exist. */
  public GetNamespaceUseResponse read(GetNamespaceUseRequest request) {
    NamespaceDefinition namespace = await(namespaces.find(request.getNamespace(), List.of()));
    return sum(byShard(namespace.getUid())).setMetrics(namespace.getMetricsCount()).build();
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
