package org.tallyring.shardserver.admin;

import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.RepairTimeRequest;
import org.tallyring.proto.v1.RepairTimeResponse;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.PeerChannels;
import org.tallyring.shardserver.peer.RangeOwners;

/**
 * Serves RepairTime. It calls every shard, because each has a clock that may ignore a step back.
 */
public record TimeRepairs(
    ClusterWatch watch, PeerChannels peers, ShardRanges ranges, ShardClock clock) {

  private static final long TIMEOUT_SECONDS = 20;

  public CompletableFuture<RepairTimeResponse> repair(RepairTimeRequest request) {
    ClusterView view = watch.view();
    if (request.getLocalOnly()) {
      return here(request.getDryRun());
    }
    RepairTimeRequest local = request.toBuilder().setLocalOnly(true).build();
    return merged(
            view.members().values().stream()
                .map(shard ->
                    peers.call(
                        shard, AdminServiceGrpc.getRepairTimeMethod(), local, TIMEOUT_SECONDS)))
        .thenApply(all -> {
          for (int rangeId = 0; rangeId < view.ranges().size(); rangeId++) {
            if (!all.containsAheadMillis(rangeId)) {
              throw RangeOwners.unavailable(rangeId);
            }
          }
          return all;
        });
  }

  private CompletableFuture<RepairTimeResponse> here(boolean dryRun) {
    if (!dryRun) {
      clock.accept();
    }
    long now = clock.millis() - clock.ignoredMillis();
    return merged(
        ranges.all().stream()
            .filter(range -> range.state() == RangeState.SERVING)
            .map(range -> repair(range, dryRun, now)));
  }

  private static CompletableFuture<RepairTimeResponse> repair(
      RangeHandle range, boolean dryRun, long nowMillis) {
    long ahead = range.time().millis() - nowMillis;
    RepairTimeResponse repaired =
        RepairTimeResponse.newBuilder()
            .putAheadMillis(range.rangeId(), ahead < ShardClock.MIN_RETURN_MILLIS ? 0 : ahead)
            .setNowMillis(nowMillis)
            .build();
    return dryRun
        ? CompletableFuture.completedFuture(repaired)
        : range
            .repairTime()
            .handle(
                (done, lost) -> lost == null ? repaired : RepairTimeResponse.getDefaultInstance());
  }

  private static CompletableFuture<RepairTimeResponse> merged(
      Stream<CompletableFuture<RepairTimeResponse>> parts) {
    return parts.reduce(
        CompletableFuture.completedFuture(RepairTimeResponse.getDefaultInstance()),
        (sum, part) ->
            sum.thenCombine(part, (one, other) -> one.toBuilder().mergeFrom(other).build()));
  }
}
