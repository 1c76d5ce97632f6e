package org.tallyring.aggregator.grpc;

import static org.tallyring.rpc.call.Blocking.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.stub.ServerCalls;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.collect.NamespaceCache;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.aggregator.route.Cluster;
import org.tallyring.aggregator.route.ShardCalls;
import org.tallyring.aggregator.route.ShardCalls.Retry;
import org.tallyring.aggregator.route.StatusCall;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.DeleteNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RestoreSnapshotResponse;
import org.tallyring.rpc.call.Blocking;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.MethodTable;

/**
 * Forwards the admin calls of gRPC clients and REST routes to any live shard. Its methods block,
 * and serve the {@linkplain Call#current current call}. Thread-safe.
 *
 * <p>A method's declaration in {@code admin_service.proto} decides how it is forwarded:
 *
 * <ul>
 *   <li>A unary call fails over to another shard if it has an {@code idempotency_level}, and
 *       otherwise only if it was never sent.
 *   <li>A unary call with side effects goes on until its timeout if the caller leaves.
 *   <li>If an {@code IDEMPOTENT} call returns a definition in the field {@code namespace}, the
 *       namespace directory caches it, so that the caller's next query sees the change. A request
 *       with {@code dry_run} leaves the directory unchanged.
 *   <li>A stream is proxied to one shard, without a timeout.
 * </ul>
 */
public final class ForwardedAdminService {

  private final Cluster cluster;
  private final ShardCalls calls;
  private final NamespaceCache namespaces;

  /** The unary methods that need more than their declaration implies. */
  private final Map<MethodDescriptor<?, ?>, Function<?, ?>> overrides = new HashMap<>();

  public ForwardedAdminService(
      Cluster cluster, ShardCalls calls, NamespaceCache namespaces, QueryWatches watches) {
    this.cluster = cluster;
    this.calls = calls;
    this.namespaces = namespaces;
    override(
        AdminServiceGrpc.getGetStatusMethod(),
        request -> StatusCall.read(calls, cluster.topology().topology().getCluster()));
    override(AdminServiceGrpc.getDeleteNamespaceMethod(), this::deleteNamespace);
    override(
        AdminServiceGrpc.getGetNamespaceUseMethod(),
        request ->
            watches.added(
                request.getNamespace(),
                forward(AdminServiceGrpc.getGetNamespaceUseMethod(), request)));
  }

  private <Q, R> void override(MethodDescriptor<Q, R> method, Function<Q, R> handler) {
    overrides.put(method, handler);
  }

  /** Makes a unary call, within the timeout of the current one. */
  @CanIgnoreReturnValue
  @SuppressWarnings("unchecked") // An override is stored under the method whose types it has.
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    var override = (Function<Q, R>) overrides.get(method);
    return override == null ? forward(method, request) : override.apply(request);
  }

  /**
   * Makes a server-streaming call without a timeout, and returns its last message. The call
   * continues if the caller leaves.
   */
  public <Q, R> R callForLast(MethodDescriptor<Q, R> method, Q request) {
    R last = Blocking.toCompletion(() -> await(calls.toAnyForLast(method, request)));
    evictIfRestored(last);
    return last;
  }

  private <Q, R> R forward(MethodDescriptor<Q, R> method, Q request) {
    Call call = Call.current();
    Retry retry = method.isIdempotent() ? Retry.SAFE : Retry.UNSAFE;
    Supplier<CompletableFuture<R>> send = () -> calls.toAny(method, request, call.timeout(), retry);
    R response =
        method.isSafe()
            ? await(call.whileOpen(send.get()))
            : Blocking.toCompletion(() -> await(send.get()));
    FieldDescriptor stored = storedDefinition(method);
    if (stored != null && !isDryRun((Message) request)) {
      namespaces.put((NamespaceDefinition) ((Message) response).getField(stored));
    }
    return response;
  }

  private DeleteNamespaceResponse deleteNamespace(DeleteNamespaceRequest request) {
    try {
      return forward(AdminServiceGrpc.getDeleteNamespaceMethod(), request);
    } finally {
      // Also after a failure, because the deletion may have been applied.
      namespaces.remove(request.getName());
    }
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
      namespaces.remove(restored.getNamespace());
    }
  }

  public void addTo(MethodTable table) {
    ServiceDescriptor service = AdminServiceGrpc.getServiceDescriptor();
    table.declare(service);
    service.getMethods().forEach(method -> add(table, method));
  }

  private <Q, R> void add(MethodTable table, MethodDescriptor<Q, R> method) {
    switch (method.getType()) {
      case UNARY -> table.addBlocking(method, (call, request) -> call(method, request));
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
