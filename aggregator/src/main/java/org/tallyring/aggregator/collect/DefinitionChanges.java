package org.tallyring.aggregator.collect;

import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Forwards namespace changes to a live shard, and updates the {@link NamespaceCache} so that the
 * caller's next query sees them. Thread-safe and never blocking.
 */
public final class DefinitionChanges {

  private final ShardCalls calls;
  private final NamespaceCache namespaces;

  public DefinitionChanges(ShardCalls calls, NamespaceCache namespaces) {
    this.calls = calls;
    this.namespaces = namespaces;
  }

  /**
   * Forwards an idempotent call.
   *
   * @param stored extracts the stored definition from the response
   */
  public <Q, R> CompletableFuture<R> change(
      MethodDescriptor<Q, R> method,
      Q request,
      Function<R, NamespaceDefinition> stored,
      Duration timeout) {
    return calls
        .toAny(method, request, timeout, ShardCalls.Retry.SAFE)
        .whenComplete((response, failure) -> {
          if (failure == null) {
            namespaces.put(stored.apply(response));
          }
        });
  }

  /** Forwards an idempotent call, and updates the directory unless it is a dry run. */
  public <Q, R> CompletableFuture<R> change(
      MethodDescriptor<Q, R> method,
      Q request,
      boolean dryRun,
      Function<R, NamespaceDefinition> stored,
      Duration timeout) {
    return dryRun
        ? calls.toAny(method, request, timeout, ShardCalls.Retry.SAFE)
        : change(method, request, stored, timeout);
  }

  public CompletableFuture<DeleteNamespaceResponse> delete(
      DeleteNamespaceRequest request, Duration timeout) {
    return calls
        .toAny(AdminServiceGrpc.getDeleteNamespaceMethod(), request, timeout, ShardCalls.Retry.SAFE)
        // Also after a failure, because the deletion may have been applied.
        .whenComplete((response, failure) -> namespaces.remove(request.getName()));
  }

  /** Evicts the definition of a namespace that a restore has replaced. */
  public void restored(String namespace) {
    namespaces.remove(namespace);
  }
}
