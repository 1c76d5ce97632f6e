package org.tallyring.aggregator.grpc;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.ServerCalls;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.Call;
import org.tallyring.access.MethodTable;
import org.tallyring.access.MethodTable.Handler;
import org.tallyring.aggregator.collect.Cluster;
import org.tallyring.aggregator.collect.DefinitionChanges;
import org.tallyring.aggregator.collect.ShardCalls;
import org.tallyring.aggregator.collect.ShardCalls.Retry;
import org.tallyring.aggregator.collect.StatusCall;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreSnapshotResponse;

/**
 * Forwards the admin calls of gRPC clients and REST routes to any live shard. Thread-safe.
 *
 * <p>A method's declaration in {@code admin_service.proto} decides how it is forwarded:
 *
 * <ul>
 *   <li>A unary call fails over to another shard if it has an {@code idempotency_level}, and
 *       otherwise only if it was never sent.
 *   <li>If an {@code IDEMPOTENT} call returns a definition in the field {@code namespace}, the
 *       namespace directory caches it, so that the caller's next query sees the change. A request
 *       with {@code dry_run} leaves the directory unchanged.
 *   <li>A stream is proxied to one shard, without a timeout.
 * </ul>
 */
public final class ForwardedAdminService {

  private final Cluster cluster;
  private final ShardCalls calls;
  private final DefinitionChanges changes;

  /** The unary methods that need more than their declaration implies. */
  private final Map<MethodDescriptor<?, ?>, Handler<?, ?>> overrides = new HashMap<>();

  public ForwardedAdminService(
      Cluster cluster, ShardCalls calls, DefinitionChanges changes, QueryWatches watches) {
    this.cluster = cluster;
    this.calls = calls;
    this.changes = changes;
    override(
        AdminServiceGrpc.getGetStatusMethod(),
        (call, request) -> StatusCall.start(calls, cluster.topology().topology().getCluster()));
    override(
        AdminServiceGrpc.getDeleteNamespaceMethod(),
        (call, request) -> changes.delete(request, call.timeout()));
    override(
        AdminServiceGrpc.getGetNamespaceUseMethod(),
        (call, request) ->
            forward(call, AdminServiceGrpc.getGetNamespaceUseMethod(), request)
                .thenApply(used -> watches.added(request.getNamespace(), used)));
  }

  private <Q, R> void override(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    overrides.put(method, handler);
  }

  /** Makes a unary call, on behalf of a call and within its timeout. */
  @SuppressWarnings("unchecked") // An override is stored under the method whose types it has.
  public <Q, R> CompletableFuture<R> call(Call call, MethodDescriptor<Q, R> method, Q request) {
    var override = (Handler<Q, R>) overrides.get(method);
    return call.carry(
        () -> override == null ? forward(call, method, request) : override.handle(call, request));
  }

  /** Makes a server-streaming call without a timeout, and returns its last message. */
  public <Q, R> CompletableFuture<R> callForLast(
      Call call, MethodDescriptor<Q, R> method, Q request) {
    return call.carry(() -> calls.toAnyForLast(method, request))
        .thenApply(last -> {
          evictIfRestored(last);
          return last;
        });
  }

  private <Q, R> CompletableFuture<R> forward(Call call, MethodDescriptor<Q, R> method, Q request) {
    FieldDescriptor stored = storedDefinition(method);
    if (stored == null) {
      Retry repeat = method.isIdempotent() ? Retry.SAFE : Retry.UNSAFE;
      return calls.toAny(method, request, call.timeout(), repeat);
    }
    return changes.change(
        method,
        request,
        isDryRun((Message) request),
        response -> (NamespaceDefinition) ((Message) response).getField(stored),
        call.timeout());
  }

  /**
   * Returns the response field with the definition that a method stores; null if it stores none.
   */
  static @Nullable FieldDescriptor storedDefinition(MethodDescriptor<?, ?> method) {
    if (!method.isIdempotent()
        || method.isSafe()
        || !(method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema)) {
      return null;
    }
    FieldDescriptor field =
        schema.getMethodDescriptor().getOutputType().findFieldByName("namespace");
    return field != null
            && field.getType() == FieldDescriptor.Type.MESSAGE
            && field.getMessageType().equals(NamespaceDefinition.getDescriptor())
        ? field
        : null;
  }

  private static boolean isDryRun(Message request) {
    FieldDescriptor field = request.getDescriptorForType().findFieldByName("dry_run");
    return field != null && (boolean) request.getField(field);
  }

  /** A restore replaces the namespace, so the directory must reload it. */
  private void evictIfRestored(Object response) {
    if (response instanceof RestoreSnapshotResponse restored
        && !restored.getNamespace().isEmpty()) {
      changes.restored(restored.getNamespace());
    }
  }

  public void addTo(MethodTable table) {
    ServiceDescriptor service = AdminServiceGrpc.getServiceDescriptor();
    table.declare(service);
    service.getMethods().forEach(method -> add(table, method));
  }

  private <Q, R> void add(MethodTable table, MethodDescriptor<Q, R> method) {
    switch (method.getType()) {
      case UNARY -> table.add(method, (call, request) -> call(call, method, request));
      case SERVER_STREAMING ->
          table.addStream(
              method,
              ServerCalls.asyncServerStreamingCall((request, observer) ->
                  new ForwardedStream<>(cluster, calls, method, observer, this::evictIfRestored)
                      .start(request)));
      default ->
          table.addStream(
              method,
              ServerCalls.asyncBidiStreamingCall(observer ->
                  new ForwardedStream<>(cluster, calls, method, observer, response -> {})
                      .startBidirectional(first -> calls.anyAddress())));
    }
  }
}
