package org.tallyring.aggregator.collect;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;

/**
 * Requests a shard's rankings over gRPC, or directly if the shard is in this process. Polling never
 * stops, and over gRPC it would be half of the work of an idle standalone server. Thread-safe.
 */
final class CollectCalls {

  private final ShardCalls calls;
  private final EventLoop loop;
  private final Map<String, InProcessShard> inProcessShards = new ConcurrentHashMap<>();

  CollectCalls(ShardCalls calls, EventLoop loop) {
    this.calls = calls;
    this.loop = loop;
  }

  /** Bypasses gRPC for the shard at this address from now on. */
  void addInProcessShard(String address, InProcessShard shard) {
    inProcessShards.put(address, shard);
  }

  /** Fails with DEADLINE_EXCEEDED after the timeout, on either transport. */
  CompletableFuture<CollectTopKResponse> collect(
      String address, CollectTopKRequest request, Duration timeout) {
    InProcessShard shard = inProcessShards.get(address);
    return shard == null
        ? calls.to(address, RangeServiceGrpc.getCollectTopKMethod(), request, timeout)
        : collectInProcess(shard, request, timeout);
  }

  private CompletableFuture<CollectTopKResponse> collectInProcess(
      InProcessShard shard, CollectTopKRequest request, Duration timeout) {
    CompletableFuture<CollectTopKResponse> result = new CompletableFuture<>();
    loop.schedule(() -> timeOut(result, timeout), timeout);
    var unused =
        CompletableFuture.completedFuture(request)
            .thenCompose(shard::collectTopK)
            // The shard completes this on a range's event loop, where a merge would delay
            // increments.
            .whenCompleteAsync(
                (response, failure) -> {
                  if (failure == null) {
                    result.complete(response);
                  } else {
                    result.completeExceptionally(withStatus(Errors.unwrap(failure)));
                  }
                },
                loop::execute);
    return result;
  }

  private static Throwable withStatus(Throwable failure) {
    return failure instanceof StatusRuntimeException
        ? failure
        : Status.INTERNAL.withDescription(failure.toString()).asRuntimeException();
  }

  private static void timeOut(CompletableFuture<?> result, Duration timeout) {
    if (!result.isDone()) {
      result.completeExceptionally(
          Status.DEADLINE_EXCEEDED
              .withDescription("no response within " + timeout.toMillis() + " ms")
              .asRuntimeException());
    }
  }
}
