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
 * Changes of namespaces, handed on to a live shard. What was stored is taken into the directory, so
 * that the caller's next question knows of it. Thread-safe and never blocking.
 */
public final class DefinitionChanges {

  private final ShardCalls calls;
  private final NamespaceDirectory namespaces;

  /** Changes that a directory hears of. */
  public DefinitionChanges(ShardCalls calls, NamespaceDirectory namespaces) {
    this.calls = calls;
    this.namespaces = namespaces;
  }

  /**
   * Hands on a call that may be repeated.
   *
   * @param stored the definition in its answer
   */
  public <Q, R> CompletableFuture<R> change(
      MethodDescriptor<Q, R> method,
      Q request,
      Function<R, NamespaceDefinition> stored,
      Duration timeout) {
    return calls
        .toAny(method, request, timeout, ShardCalls.Repeat.SAFE)
        .whenComplete(
            (answer, failure) -> {
              if (failure == null) {
                namespaces.put(stored.apply(answer));
              }
            });
  }

  /** The same, unless it is a dry run, whose result was not stored. */
  public <Q, R> CompletableFuture<R> change(
      MethodDescriptor<Q, R> method,
      Q request,
      boolean dryRun,
      Function<R, NamespaceDefinition> stored,
      Duration timeout) {
    return dryRun
        ? calls.toAny(method, request, timeout, ShardCalls.Repeat.SAFE)
        : change(method, request, stored, timeout);
  }

  /** Deletes a namespace. */
  public CompletableFuture<DeleteNamespaceResponse> delete(
      DeleteNamespaceRequest request, Duration timeout) {
    return calls
        .toAny(
            AdminServiceGrpc.getDeleteNamespaceMethod(), request, timeout, ShardCalls.Repeat.SAFE)
        // After a failure too: it may have been deleted all the same.
        .whenComplete((answer, failure) -> namespaces.remove(request.getName()));
  }

  /** A namespace is another one from now on, and has to be read anew. */
  public void restored(String namespace) {
    namespaces.remove(namespace);
  }
}
