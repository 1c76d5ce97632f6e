package org.tallyring.transport.call;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The unary RPCs that a server offers as method calls, to its own process and to rounds of reads.
 * Immutable.
 */
public final class DirectMethods {
  public static final DirectMethods NONE = new DirectMethods(Map.of());

  /** Behaves like an RPC, including its limits and errors. */
  @FunctionalInterface
  public interface Handler<Q, R> {
    /**
     * Starts a call on the caller's thread, which it must not block.
     *
     * @param cancelled whether the caller no longer waits for the response
     */
    CompletableFuture<R> start(Q request, Deadline deadline, BooleanSupplier cancelled);

    /** Wakes a handler that blocks, and so cannot poll, once its caller no longer waits. */
    default void abandon(CompletableFuture<R> response) {}
  }

  private record Method(MethodDescriptor<?, ?> descriptor, Handler<?, ?> handler) {}

  private final Map<String, Method> methods;

  private DirectMethods(Map<String, Method> methods) {
    this.methods = methods;
  }

  public <Q, R> DirectMethods with(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    return with(new DirectMethods(Map.of(method.getFullMethodName(), new Method(method, handler))));
  }

  public DirectMethods with(DirectMethods others) {
    Map<String, Method> more = new HashMap<>(methods);
    more.putAll(others.methods);
    return new DirectMethods(more);
  }

  /** Returns null if the method is served only over gRPC. */
  @SuppressWarnings("unchecked") // with() pairs a method with a handler of its types.
  public <Q, R> @Nullable Handler<Q, R> find(MethodDescriptor<Q, R> method) {
    Method found = methods.get(method.getFullMethodName());
    return found == null ? null : (Handler<Q, R>) found.handler();
  }

  /** Finds a method by its full name. */
  public Optional<MethodDescriptor<?, ?>> named(String name) {
    return Optional.ofNullable(methods.get(name)).map(Method::descriptor);
  }
}
