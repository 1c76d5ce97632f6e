package org.tallyring.shardserver.grpc.namespace;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.NamespaceUse;
import org.tallyring.proto.internal.v1.TellUseRequest;
import org.tallyring.proto.internal.v1.TellUseResponse;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.grpc.peer.Calls;
import org.tallyring.shardserver.grpc.peer.PeerChannels;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;

/** What namespaces ask for and hold, on this shard and on the others. */
public final class NamespaceUsageReader {

  private static final long PEER_SECONDS = 2;

  private final String shardId;
  private final ClusterWatch watch;
  private final NamespaceDirectory namespaces;
  private final ShardRanges ranges;
  private final PeerChannels peers;

  /** Asks the others through {@code peers}. */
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

  /** What namespaces ask of this shard and hold here; the keys as each range counts them. */
  public static CompletableFuture<TellUseResponse> here(ShardRanges ranges, List<Long> uids) {
    List<CompletableFuture<long @Nullable []>> looks = new ArrayList<>();
    for (OwnedRange range : ranges.all()) {
      looks.add(
          range.read(engine -> uids.stream().mapToLong(uid -> engine.keys((long) uid)).toArray()));
    }
    return CompletableFuture.allOf(looks.toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              TellUseResponse.Builder told = TellUseResponse.newBuilder();
              for (int i = 0; i < uids.size(); i++) {
                long keys = 0;
                for (CompletableFuture<long @Nullable []> look : looks) {
                  long[] held = look.join();
                  keys += held == null ? 0 : held[i];
                }
                told.addUses(ranges.quotas().of(uids.get(i)).use().setKeys(keys));
              }
              return told.build();
            });
  }

  /** What namespaces ask of each other shard and hold there; who does not answer is left out. */
  static CompletableFuture<Map<String, TellUseResponse>> elsewhere(
      String shardId, ClusterWatch watch, PeerChannels peers, List<Long> uids) {
    TellUseRequest request = TellUseRequest.newBuilder().addAllNamespaceUids(uids).build();
    Map<String, CompletableFuture<TellUseResponse>> asked = new LinkedHashMap<>();
    for (Member member : watch.view().members().values()) {
      if (!member.getId().equals(shardId)) {
        asked.put(
            member.getId(),
            Calls.toFuture(
                    peers
                        .ranges(member.getAddress())
                        .withDeadlineAfter(PEER_SECONDS, TimeUnit.SECONDS)
                        .tellUse(request))
                .exceptionally(noAnswer -> TellUseResponse.getDefaultInstance()));
      }
    }
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              Map<String, TellUseResponse> told = new LinkedHashMap<>();
              asked.forEach(
                  (id, answer) -> {
                    if (answer.join().getUsesCount() == uids.size()) {
                      told.put(id, answer.join());
                    }
                  });
              return told;
            });
  }

  /** What a namespace asks for and holds in the whole cluster; fails if there is none. */
  public CompletableFuture<GetNamespaceUseResponse> of(String name) {
    return namespaces
        .find(name, List.of())
        .thenCompose(
            namespace -> {
              List<Long> uid = List.of(namespace.getUid());
              return here(ranges, uid)
                  .thenCombine(
                      elsewhere(shardId, watch, peers, uid),
                      (own, others) -> {
                        GetNamespaceUseResponse.Builder sum =
                            GetNamespaceUseResponse.newBuilder()
                                .setMetrics(namespace.getMetricsCount())
                                .setShardsTotal(watch.view().members().size());
                        add(sum, own.getUses(0));
                        others.values().forEach(told -> add(sum, told.getUses(0)));
                        return sum.build();
                      });
            });
  }

  private static void add(GetNamespaceUseResponse.Builder sum, NamespaceUse use) {
    sum.setRate(sum.getRate() + use.getRate())
        .setKeys(sum.getKeys() + use.getKeys())
        .setWatchers(sum.getWatchers() + use.getWatchers())
        .setBytesInFlight(sum.getBytesInFlight() + use.getBytesInFlight())
        .setShardsIncluded(sum.getShardsIncluded() + 1);
  }
}
