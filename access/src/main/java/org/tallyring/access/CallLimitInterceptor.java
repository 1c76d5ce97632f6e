package org.tallyring.access;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Rejects gRPC calls above the limit on calls in flight. Calls between servers are exempt, so that
 * client overload cannot break up the cluster. So are unary health checks, which return at once.
 */
public final class CallLimitInterceptor implements ServerInterceptor {

  private final InFlightCalls calls;

  public CallLimitInterceptor(InFlightCalls calls) {
    this.calls = calls;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (!isCounted(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    try {
      calls.begin();
    } catch (StatusRuntimeException overloaded) {
      Metadata trailers = overloaded.getTrailers();
      call.close(overloaded.getStatus(), trailers == null ? new Metadata() : trailers);
      return new ServerCall.Listener<>() {};
    }
    try {
      return new CountedListener<>(next.startCall(call, headers), calls);
    } catch (RuntimeException | Error failure) {
      calls.end();
      throw failure;
    }
  }

  private static boolean isCounted(MethodDescriptor<?, ?> method) {
    RequiredPermission permission = RpcPermissions.of(method.getFullMethodName());
    return permission == null
        || (permission.role() != Role.PEER
            && !(permission.scope() == RequiredPermission.Scope.ANONYMOUS
                && method.getType() == MethodDescriptor.MethodType.UNARY));
  }

  /** Releases the call's slot exactly once, on completion or cancellation. */
  private static final class CountedListener<Q> extends SimpleForwardingServerCallListener<Q> {

    private final InFlightCalls calls;
    private final AtomicBoolean ended = new AtomicBoolean();

    CountedListener(ServerCall.Listener<Q> next, InFlightCalls calls) {
      super(next);
      this.calls = calls;
    }

    private void end() {
      if (ended.compareAndSet(false, true)) {
        calls.end();
      }
    }

    @Override
    public void onComplete() {
      end();
      super.onComplete();
    }

    @Override
    public void onCancel() {
      end();
      super.onCancel();
    }
  }
}
