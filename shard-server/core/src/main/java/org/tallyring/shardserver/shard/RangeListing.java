package org.tallyring.shardserver.shard;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.controller.LoadSource;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.topology.planning.RangeLoads;

/** Collects the status of all ranges from their owners. */
public final class RangeListing implements LoadSource {

  private static final Logger log = LoggerFactory.getLogger(RangeListing.class);

  /** Rates measured over a shorter time are too noisy to represent a range's load. */
  static final long MIN_MEASURED_MILLIS = 30_000;

  private final String shardId;
  private final ClusterWatch watch;
  private final ShardRanges ranges;
  private final Function<Member, CompletableFuture<List<RangeStatus>>> peers;

  public RangeListing(
      String shardId,
      ClusterWatch watch,
      ShardRanges ranges,
      Function<Member, CompletableFuture<List<RangeStatus>>> peers) {
    this.shardId = shardId;
    this.watch = watch;
    this.ranges = ranges;
    this.peers = peers;
  }

  /** Lists the ranges of all owners that respond, sorted by id. */
  public CompletableFuture<List<RangeStatus>> all() {
    return list(
        watch.view().members().values().stream()
            .filter(member -> !member.getId().equals(shardId))
            .toList());
  }

  /** Lists the ranges of this shard, sorted by id. */
  public CompletableFuture<List<RangeStatus>> own() {
    return list(List.of());
  }

  private CompletableFuture<List<RangeStatus>> list(List<Member> others) {
    List<CompletableFuture<List<RangeStatus>>> parts = new ArrayList<>();
    for (RangeHandle range : ranges.all()) {
      parts.add(range.status().thenApply(status -> status == null ? List.of() : List.of(status)));
    }
    others.forEach(peer -> parts.add(remote(peer)));
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          // Two shards may report a range while it moves; the higher epoch wins.
          Map<Integer, RangeStatus> byId = new TreeMap<>();
          for (RangeStatus status :
              Iterables.concat(Lists.transform(parts, CompletableFuture::resultNow))) {
            byId.merge(status.getRangeId(), status, (a, b) -> a.getEpoch() >= b.getEpoch() ? a : b);
          }
          return List.copyOf(byId.values());
        });
  }

  @Override
  public CompletableFuture<Optional<RangeLoads>> measure() {
    int rangeCount = watch.view().config().getRangeCount();
    return all().thenApply(statuses -> loads(statuses, rangeCount));
  }

  /** The loads, if every range was measured for long enough. */
  public static Optional<RangeLoads> loads(List<RangeStatus> byId, int rangeCount) {
    if (byId.size() != rangeCount
        || byId.stream().anyMatch(range -> range.getMeasuredMillis() < MIN_MEASURED_MILLIS)) {
      return Optional.empty();
    }
    return Optional.of(
        RangeLoads.of(
            byId.stream().mapToLong(RangeStatus::getIncrementsPerSecond).toArray(),
            byId.stream().mapToLong(RangeStatus::getBytes).toArray()));
  }

  private CompletableFuture<List<RangeStatus>> remote(Member peer) {
    return peers
        .apply(peer)
        .exceptionally(failure -> {
          log.warn(
              "{} at {}: cannot list ranges ({})",
              peer.getId(),
              peer.getAddress(),
              failure.toString());
          return List.of();
        });
  }
}
