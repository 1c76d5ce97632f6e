package org.tallyring.aggregator.collect;

import com.google.common.collect.Iterables;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.ShardCalls.Retry;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;

/**
 * Routes unary writes. A shard in this process comes first: it is called directly, and forwards the
 * parts of all requests on one stream per owner. Without one, a single increment goes to its owner.
 *
 * <p>While an owner is silent, its writes rotate over the other shards, because only the link from
 * this machine may be down. Thread-safe and never blocking.
 */
public final class RecordCalls {

  /** The {@code Record} RPC of a shard in this process, including its errors. Must not block. */
  @FunctionalInterface
  public interface Recorder {
    CompletableFuture<RecordResponse> record(RecordRequest request, Deadline deadline);
  }

  private final Cluster cluster;
  private final ShardCalls calls;
  private final Map<String, Recorder> inProcessShards = new ConcurrentHashMap<>();

  /** The direct calls in flight, with the addresses of their shards. */
  private final Map<CompletableFuture<?>, String> inFlight = new ConcurrentHashMap<>();

  public RecordCalls(Cluster cluster, ShardCalls calls) {
    this.cluster = cluster;
    this.calls = calls;
    cluster.watch(
        topology ->
            inFlight.forEach(
                (call, address) -> {
                  if (!topology.addresses().containsValue(address)) {
                    call.cancel(false);
                  }
                }));
  }

  /** Bypasses gRPC for the shard at this address from now on. */
  public void addInProcessShard(String address, Recorder shard) {
    inProcessShards.put(address, shard);
  }

  /** Records a request. Once sent, it fails over to another shard only if it has a request id. */
  @SuppressWarnings("CollectionUndefinedEquality") // Calls are compared by identity.
  public CompletableFuture<RecordResponse> record(RecordRequest request, Duration timeout) {
    Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    Retry retry = request.getRequestId().isEmpty() ? Retry.UNSAFE : Retry.SAFE;
    return ShardCalls.inOrder(
        route(request),
        retry,
        (address, resent) -> {
          RecordRequest sent = resent ? request.toBuilder().setResent(true).build() : request;
          long nanos = deadline.timeRemaining(TimeUnit.NANOSECONDS);
          Recorder shard = inProcessShards.get(address);
          if (shard == null) {
            return calls.to(
                address, CounterServiceGrpc.getRecordMethod(), sent, Duration.ofNanos(nanos));
          }

          CompletableFuture<RecordResponse> call =
              CompletableFuture.completedFuture(sent)
                  .thenCompose(same -> shard.record(sent, deadline));
          inFlight.put(call, address);
          var unused =
              call.orTimeout(nanos, TimeUnit.NANOSECONDS)
                  .whenComplete((response, failure) -> inFlight.remove(call));
          return call.exceptionally(
              failure -> {
                throw toClientError(failure, retry);
              });
        });
  }

  private static StatusRuntimeException toClientError(Throwable failure, Retry retry) {
    if (failure instanceof CancellationException) {
      return Errors.of(
          Status.Code.UNAVAILABLE,
          retry == Retry.SAFE
              ? ErrorReason.ERROR_REASON_NOT_READY
              : ErrorReason.ERROR_REASON_IN_DOUBT,
          "the shard left the cluster before it responded; the request may or may not have been applied");
    }
    return failure instanceof TimeoutException
        ? Errors.of(
            Status.Code.DEADLINE_EXCEEDED,
            ErrorReason.ERROR_REASON_DEADLINE,
            "the shard did not respond before the deadline")
        : ShardCalls.toClientError(failure);
  }

  /** Returns the live shards in the order in which to try them. */
  private List<String> route(RecordRequest request) {
    List<String> addresses = calls.rotatedAddresses();
    String owner = owner(request);
    List<String> silent = new ArrayList<>(addresses);
    silent.removeIf(address -> !calls.isSilent(address) || inProcessShards.containsKey(address));
    if (owner == null ? silent.isEmpty() : !silent.contains(owner)) {
      // Always the same shard of a standalone, so that concurrent requests form one burst.
      String first = Iterables.find(inProcessShards.keySet(), addresses::contains, owner);
      if (addresses.remove(first)) {
        addresses.add(0, first);
      }
    }
    addresses.removeAll(silent);
    addresses.addAll(silent);
    return addresses;
  }

  private @Nullable String owner(RecordRequest request) {
    String namespace =
        request.getNamespace().isEmpty() ? Namespaces.DEFAULT : request.getNamespace();
    return request.getIncrementsCount() == 1
        ? cluster
            .topology()
            .ownerAddress(namespace, request.getIncrements(0).getKey().toByteArray())
        : null;
  }
}
