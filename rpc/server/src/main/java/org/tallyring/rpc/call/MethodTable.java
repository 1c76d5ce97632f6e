package org.tallyring.rpc.call;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The RPCs of one server: a row per method, with its policy and its handler. Fill it before the
 * server starts.
 */
public final class MethodTable {

  /** Serves a hot unary call. It must not block, and may throw to reject the call. */
  @FunctionalInterface
  public interface Handler<Q, R> {
    /** The future is cancelled if the caller leaves. */
    CompletableFuture<R> handle(Call call, Q request);
  }

  /** Serves a cold unary call on a virtual thread. It may wait through {@link Blocking}. */
  @FunctionalInterface
  public interface BlockingHandler<Q, R> {
    R handle(Call call, Q request);
  }

  /** Finds a response that was kept. Such a call never queues, as a rejection would cost more. */
  @FunctionalInterface
  public interface Lookup<Q, R> {
    @Nullable R find(Call call, Q request);
  }

  /** How a row serves its calls. */
  sealed interface Service<Q, R> {}

  record Unary<Q, R>(Lookup<Q, R> kept, Handler<Q, R> handler) implements Service<Q, R> {}

  record OfGrpcJava<Q, R>(ServerCallHandler<Q, R> handler) implements Service<Q, R> {}

  /** One RPC. */
  public static final class Row<Q, R> {
    final MethodDescriptor<Q, R> method;
    final MethodPolicy policy;
    final Message prototype;
    final Service<Q, R> service;
    final Predicate<Object> queues;

    private Row(MethodDescriptor<Q, R> method, Service<Q, R> service, Predicate<Object> queues) {
      this.method = method;
      this.service = service;
      this.queues = queues;
      policy = MethodPolicies.of(method);
      var requests = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
      prototype = (Message) Objects.requireNonNull(requests.getMessagePrototype());
    }

    public MethodDescriptor<Q, R> method() {
      return method;
    }
  }

  private final Map<String, Row<?, ?>> rows = new LinkedHashMap<>();
  private final Map<String, ServiceDescriptor> services = new LinkedHashMap<>();
  private final Predicate<Object> queues;

  /** Creates a table. Only the requests that {@code queues} accepts pass admission control. */
  public MethodTable(Predicate<Object> queues) {
    this.queues = queues;
  }

  /** Adds the methods of a service of grpc-java. They get their call from {@link Call#current}. */
  @CanIgnoreReturnValue
  public MethodTable add(ServerServiceDefinition service) {
    declare(service.getServiceDescriptor());
    service.getMethods().forEach(this::add);
    return this;
  }

  private <Q, R> void add(ServerMethodDefinition<Q, R> method) {
    addStream(method.getMethodDescriptor(), method.getServerCallHandler());
  }

  /** Declares a service whose methods are added one by one. */
  public void declare(ServiceDescriptor service) {
    services.put(service.getName(), service);
  }

  /** Sets a handler of grpc-java, as a streaming method needs. */
  public <Q, R> void addStream(MethodDescriptor<Q, R> method, ServerCallHandler<Q, R> handler) {
    put(method, new OfGrpcJava<>(handler));
  }

  /** Sets the handler of a unary method, instead of the one that its service has. */
  @CanIgnoreReturnValue
  public <Q, R> MethodTable add(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    return add(method, (call, request) -> null, handler);
  }

  /** As {@link #add(MethodDescriptor, Handler)}, for a cold method. */
  @CanIgnoreReturnValue
  public <Q, R> MethodTable addBlocking(
      MethodDescriptor<Q, R> method, BlockingHandler<Q, R> handler) {
    return add(method, (call, request) -> call.runBlocking(() -> handler.handle(call, request)));
  }

  /** As {@link #add(MethodDescriptor, Handler)}, for a method whose responses are kept. */
  @CanIgnoreReturnValue
  public <Q, R> MethodTable add(
      MethodDescriptor<Q, R> method, Lookup<Q, R> kept, Handler<Q, R> handler) {
    put(method, new Unary<>(kept, handler));
    return this;
  }

  private <Q, R> void put(MethodDescriptor<Q, R> method, Service<Q, R> service) {
    rows.put("/" + method.getFullMethodName(), new Row<>(method, service, queues));
  }

  /** Returns the row with the path of an HTTP request; null if there is none. */
  public @Nullable Row<?, ?> find(String path) {
    return rows.get(path);
  }

  public Collection<Row<?, ?>> rows() {
    return rows.values();
  }

  public Collection<ServiceDescriptor> services() {
    return services.values();
  }
}
