package org.tallyring.aggregator.collect;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.GetStatusRequest;
import org.tallyring.proto.v1.GetStatusResponse;
import org.tallyring.proto.v1.StatusProblem;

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

  /** Never fails: without a shard, the status says so. */
  public static CompletableFuture<GetStatusResponse> start(ShardCalls calls, String cluster) {
    List<String> addresses = calls.rotatedAddresses();
    CompletableFuture<GetStatusResponse> result = new CompletableFuture<>();
    AtomicReference<GetStatusResponse> fallback =
        new AtomicReference<>(withoutShards(cluster, addresses));
    Consumer<GetStatusResponse> onStatus =
        status -> {
          if (status.getProblemsList().stream()
              .anyMatch(each -> each.getCode().equals(NO_QUORUM))) {
            fallback.set(status);
          } else {
            result.complete(status);
          }
        };
    CompletableFuture<?> first = attempt(calls, addresses.stream().limit(1), onStatus);
    CompletableFuture<?> others =
        first
            .copy()
            .completeOnTimeout(null, HEDGE_DELAY.toMillis(), TimeUnit.MILLISECONDS)
            .thenCompose(done ->
                attempt(
                    calls,
                    addresses.stream().skip(1).limit(result.isDone() ? 0 : MAX_HEDGES),
                    onStatus));
    var _ = first.runAfterBoth(others, () -> result.complete(fallback.get()));
    return result;
  }

  private static CompletableFuture<Void> attempt(
      ShardCalls calls, Stream<String> addresses, Consumer<GetStatusResponse> onStatus) {
    return CompletableFuture.allOf(
        addresses
            .map(address ->
                calls
                    .to(
                        address,
                        AdminServiceGrpc.getGetStatusMethod(),
                        GetStatusRequest.getDefaultInstance(),
                        TIMEOUT)
                    .thenAccept(onStatus)
                    .exceptionally(failure -> null))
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
                    "Start the other nodes. A waiting node names the ports that it cannot reach in its log and in /healthz. With separate processes, start or upgrade the shards, and check aggregator.seeds"))
        .build();
  }
}
