package org.tallyring.proto.call;

import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The unary RPCs that a server offers to its own process as method calls. Immutable. */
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
  }

  private final Map<String, Handler<?, ?>> handlers;

  private DirectMethods(Map<String, Handler<?, ?>> handlers) {
    this.handlers = handlers;
  }

  public <Q, R> DirectMethods with(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    Map<String, Handler<?, ?>> more = new HashMap<>(handlers);
    more.put(method.getFullMethodName(), handler);
    return new DirectMethods(more);
  }

  /** Returns null if the method is served only over gRPC. */
  @SuppressWarnings("unchecked") // with() pairs a method with a handler of its types.
  public <Q, R> @Nullable Handler<Q, R> find(MethodDescriptor<Q, R> method) {
    return (Handler<Q, R>) handlers.get(method.getFullMethodName());
  }
}
