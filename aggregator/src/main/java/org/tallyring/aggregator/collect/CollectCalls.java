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
 * Asks a shard for its rankings: over gRPC, or directly if it is of this process. Collections never
 * cease, and over gRPC they would be half of what a standalone at rest does. Thread-safe.
 */
final class CollectCalls {

  private final ShardCalls calls;
  private final EventLoop loop;
  private final Map<String, InProcessShard> near = new ConcurrentHashMap<>();

  CollectCalls(ShardCalls calls, EventLoop loop) {
    this.calls = calls;
    this.loop = loop;
  }

  /** The shard that listens on this address is asked directly from now on. */
  void meet(String address, InProcessShard shard) {
    near.put(address, shard);
  }

  /** Fails with DEADLINE_EXCEEDED after the time-out, whichever way it takes. */
  CompletableFuture<CollectTopKResponse> ask(
      String address, CollectTopKRequest request, Duration timeout) {
    InProcessShard shard = near.get(address);
    return shard == null
        ? calls.to(address, RangeServiceGrpc.getCollectTopKMethod(), request, timeout)
        : askDirectly(shard, request, timeout);
  }

  private CompletableFuture<CollectTopKResponse> askDirectly(
      InProcessShard shard, CollectTopKRequest request, Duration timeout) {
    CompletableFuture<CollectTopKResponse> answer = new CompletableFuture<>();
    loop.schedule(() -> giveUp(answer, timeout), timeout);
    var unused =
        CompletableFuture.completedFuture(request)
            .thenCompose(shard::collectTopK)
            // The shard answers on a loop of its ranges, whose increments must not wait for merges.
            .whenCompleteAsync(
                (response, failure) -> {
                  if (failure == null) {
                    answer.complete(response);
                  } else {
                    answer.completeExceptionally(withStatus(Errors.unwrap(failure)));
                  }
                },
                loop::execute);
    return answer;
  }

  private static Throwable withStatus(Throwable failure) {
    return failure instanceof StatusRuntimeException
        ? failure
        : Status.INTERNAL.withDescription(failure.toString()).asRuntimeException();
  }

  private static void giveUp(CompletableFuture<?> answer, Duration timeout) {
    if (!answer.isDone()) {
      answer.completeExceptionally(
          Status.DEADLINE_EXCEEDED
              .withDescription("no response within " + timeout.toMillis() + " ms")
              .asRuntimeException());
    }
  }
}
