package org.tallyring.aggregator.collect;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.StatusProblem;

/**
 * Gets the status from the first shard that returns one. It hedges, because a frozen shard stays in
 * the topology while ZooKeeper has no quorum. Thread-safe.
 */
public final class StatusCall {

  private static final Duration HEDGE_DELAY = Duration.ofMillis(1_500);
  private static final int MAX_HEDGES = 4;

  /**
   * Longer than a shard waits for its sources, and with the delay below the timeout of a request.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(7);

  private StatusCall() {}

  /** Never fails: without a shard, the status says so. */
  public static CompletableFuture<GetStatusResponse> start(ShardCalls calls, String cluster) {
    List<String> addresses = calls.rotatedAddresses();
    CompletableFuture<GetStatusResponse> result = new CompletableFuture<>();
    CompletableFuture<?> first = attempt(calls, addresses.stream().limit(1), result);
    CompletableFuture<?> others =
        first
            .copy()
            .completeOnTimeout(null, HEDGE_DELAY.toMillis(), TimeUnit.MILLISECONDS)
            .thenCompose(
                done ->
                    attempt(
                        calls,
                        addresses.stream().skip(1).limit(result.isDone() ? 0 : MAX_HEDGES),
                        result));
    var unused =
        first.runAfterBoth(others, () -> result.complete(withoutShards(cluster, addresses)));
    return result;
  }

  private static CompletableFuture<Void> attempt(
      ShardCalls calls, Stream<String> addresses, CompletableFuture<GetStatusResponse> result) {
    return CompletableFuture.allOf(
        addresses
            .map(
                address ->
                    calls
                        .to(
                            address,
                            AdminServiceGrpc.getGetStatusMethod(),
                            GetStatusRequest.getDefaultInstance(),
                            TIMEOUT)
                        .handle((status, failure) -> failure == null && result.complete(status)))
            .toArray(CompletableFuture<?>[]::new));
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
                    "Start the other nodes. With separate processes, start or upgrade the shards, and check aggregator.seeds"))
        .build();
  }
}
