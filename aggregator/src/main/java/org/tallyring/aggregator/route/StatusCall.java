package org.tallyring.aggregator.route;

import com.google.common.collect.Iterables;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.StatusProblem;
import org.tallyring.rpc.call.Blocking;

/**
 * Gets the status from the first shard that has a ZooKeeper quorum, or else from any shard. It
 * hedges, because a frozen or isolated shard stays in the topology while it has none. Thread-safe.
 */
public final class StatusCall {

  private static final Duration HEDGE_DELAY = Duration.ofMillis(1_500);
  private static final int MAX_HEDGES = 4;
  private static final String NO_QUORUM = "NO_QUORUM";

  /**
   * Longer than a shard waits for its sources, and with the delay below the timeout of a request.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(7);

  private StatusCall() {}

  /** Blocks. Without a shard, the status says so. */
  public static GetStatusResponse read(ShardCalls calls, String cluster) {
    List<String> addresses = calls.rotatedAddresses();
    List<CompletableFuture<GetStatusResponse>> pending = new ArrayList<>();
    addresses.stream().limit(1).forEach(first -> pending.add(start(calls, first)));
    if (!pending.isEmpty() && needsHedge(pending.getFirst())) {
      addresses.stream().skip(1).limit(MAX_HEDGES).forEach(next -> pending.add(start(calls, next)));
    }
    GetStatusResponse status = null;
    while (!pending.isEmpty() && !isConclusive(status)) {
      Blocking.awaitAny(pending);
      CompletableFuture<GetStatusResponse> done =
          pending.remove(Iterables.indexOf(pending, CompletableFuture::isDone));
      status = done.isCompletedExceptionally() ? status : done.resultNow();
    }
    return status == null ? withoutShards(cluster, addresses) : status;
  }

  private static CompletableFuture<GetStatusResponse> start(ShardCalls calls, String address) {
    return calls.to(
        address,
        AdminServiceGrpc.getGetStatusMethod(),
        GetStatusRequest.getDefaultInstance(),
        TIMEOUT);
  }

  private static boolean needsHedge(CompletableFuture<GetStatusResponse> first) {
    return !Blocking.isDoneWithin(first, HEDGE_DELAY)
        || first.isCompletedExceptionally()
        || !isConclusive(first.resultNow());
  }

  private static boolean isConclusive(@Nullable GetStatusResponse status) {
    return status != null
        && status.getProblemsList().stream().noneMatch(each -> each.getCode().equals(NO_QUORUM));
  }

  private static GetStatusResponse withoutShards(String cluster, List<String> addresses) {
    return GetStatusResponse.newBuilder()
        .setVerdict("unavailable")
        .setCluster(cluster)
        .addProblems(
            StatusProblem.newBuilder()
                .setSeverity("critical")
                .setCode("NO_SHARD")
                .addAllNodes(addresses.stream().sorted().toList())
                .setMessage(
                    "no shard reports a status. A shard starts only once ZooKeeper has a quorum")
                .setRemedy(
                    "Start the other nodes. A waiting node names the ports that it cannot reach in its log and in /healthz. With separate processes, start or upgrade the shards, and check aggregator.seeds"))
        .build();
  }
}
