package org.tallyring.access.overload;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.RequestNamespaces;
import org.tallyring.proto.call.Tasks;
import org.tallyring.proto.error.Errors;

/**
 * Passes unary gRPC calls through an {@link Entrance}. Only the message names the namespace, so it
 * is decoded first. The interceptor must run after authorization, or one tenant could fill the
 * queue of another.
 */
public final class AdmissionInterceptor implements ServerInterceptor {
  private final Entrance entrance;
  private final Supplier<Executor> executors;
  private final Predicate<Object> exempt;

  /**
   * Creates the interceptor.
   *
   * @param executors chooses, on the thread of a call, where it starts after a wait
   * @param exempt selects the requests that never queue
   */
  public AdmissionInterceptor(
      Entrance entrance, Supplier<Executor> executors, Predicate<Object> exempt) {
    this.exempt = exempt;
    this.entrance = entrance;
    this.executors = executors;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall.Listener<Q> handler = next.startCall(call, headers);
    return CallClass.of(call.getMethodDescriptor().getFullMethodName(), 0) == null
        ? handler
        : new Waiting<>(call, handler);
  }

  /** Holds back the half-close, on which gRPC runs a unary method. The lock orders its events. */
  private final class Waiting<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final RequestMemory memory = new RequestMemory();

    @GuardedBy("this")
    private @Nullable MessageLite request;

    @GuardedBy("this")
    private Entrance.@Nullable Exit exit;

    @GuardedBy("this")
    private boolean ended;

    Waiting(ServerCall<Q, ?> call, ServerCall.Listener<Q> handler) {
      super(handler);
      this.call = call;
    }

    @Override
    public synchronized void onMessage(Q message) {
      MessageLite received = (MessageLite) message;
      try {
        memory.assignTo(RequestNamespaces.of(received));
        memory.add(received.getSerializedSize());
      } catch (StatusRuntimeException noHeap) {
        close(noHeap);
        return;
      }
      request = received;
      super.onMessage(message);
    }

    @Override
    public synchronized void onHalfClose() {
      CallClass kind =
          request == null || exempt.test(request)
              ? null
              : CallClass.of(call.getMethodDescriptor(), request);
      if (request == null || kind == null || ended) {
        start();
        return;
      }
      exit =
          entrance.enter(
              RequestNamespaces.of(request),
              kind,
              Context.current().fixedContextExecutor(executors.get()),
              this::start,
              this::close);
      if (ended) {
        release(/* left= */ false);
      }
    }

    private synchronized void start() {
      if (!ended) {
        Tasks.run(super::onHalfClose, bug -> close(Errors.fromProto(Errors.toProto(bug))));
      }
    }

    private synchronized void close(StatusRuntimeException error) {
      if (!ended) {
        ended = true;
        // The transport changes the trailers, and calls share the error.
        Metadata trailers = new Metadata();
        Metadata details = error.getTrailers();
        if (details != null) {
          trailers.merge(details);
        }
        call.close(error.getStatus(), trailers);
      }
    }

    @Override
    public synchronized void onComplete() {
      release(/* left= */ false);
      super.onComplete();
    }

    @Override
    public synchronized void onCancel() {
      release(/* left= */ true);
      super.onCancel();
    }

    @GuardedBy("this")
    private void release(boolean left) {
      ended = true;
      memory.release();
      if (exit != null) {
        exit.end(left);
      }
    }
  }
}
