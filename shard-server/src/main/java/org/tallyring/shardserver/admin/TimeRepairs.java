package org.tallyring.shardserver.admin;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.v1.RepairTimeRequest;
import org.tallyring.proto.v1.RepairTimeResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.peer.RangeOwners;
import org.tallyring.shardserver.peer.ShardParts;

/**
 * Serves RepairTime. It calls every shard, because each has a clock that may ignore a step back.
 * Blocks.
 */
public record TimeRepairs(ShardRanges ranges, ShardClock clock) {

  private static final long TIMEOUT_SECONDS = 20;

  /** Fails unless every range has responded. */
  public RepairTimeResponse merge(
      RepairTimeRequest request, ShardParts<RepairTimeRequest, RepairTimeResponse> parts) {
    RepairTimeResponse.Builder all = RepairTimeResponse.newBuilder();
    parts.fromAll(request, TIMEOUT_SECONDS).values().forEach(all::mergeFrom);
    for (int rangeId = 0; rangeId < ranges.rangeCount(); rangeId++) {
      if (!all.containsAheadMillis(rangeId)) {
        throw RangeOwners.unavailable(rangeId);
      }
    }
    return all.build();
  }

  /** Repairs the ranges of this shard, and omits those that it loses meanwhile. */
  public RepairTimeResponse part(RepairTimeRequest request) {
    if (!request.getDryRun()) {
      clock.accept();
    }
    long now = clock.millis() - clock.ignoredMillis();
    RepairTimeResponse.Builder response = RepairTimeResponse.newBuilder();
    Map<Integer, CompletableFuture<?>> repairs = new HashMap<>();
    for (RangeHandle range : ranges.all()) {
      if (range.state() == RangeState.SERVING) {
        long ahead = range.time().millis() - now;
        response
            .putAheadMillis(range.rangeId(), ahead < ShardClock.MIN_RETURN_MILLIS ? 0 : ahead)
            .setNowMillis(now);
        if (!request.getDryRun()) {
          repairs.put(range.rangeId(), range.repairTime());
        }
      }
    }
    repairs.forEach((rangeId, repair) -> {
      if (Blocking.isDoneWithin(repair, Blocking.FOREVER) && repair.isCompletedExceptionally()) {
        response.removeAheadMillis(rangeId);
      }
    });
    return response.build();
  }
}
