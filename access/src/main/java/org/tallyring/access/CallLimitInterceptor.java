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
 * Refuses gRPC calls of callers while there are enough. Other servers of the cluster are not
 * counted, or a crowd would take it apart; nor are questions for a server's health, which are
 * answered at once.
 */
public final class CallLimitInterceptor implements ServerInterceptor {

  private final InFlightCalls calls;

  /** In front of a server's services. */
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
    } catch (StatusRuntimeException enough) {
      Metadata trailers = enough.getTrailers();
      call.close(enough.getStatus(), trailers == null ? new Metadata() : trailers);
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
    RequiredPermission need = RpcPermissions.of(method.getFullMethodName());
    return need == null
        || (need.role() != Role.PEER
            && !(need.where() == RequiredPermission.Where.NOWHERE
                && method.getType() == MethodDescriptor.MethodType.UNARY));
  }

  /** Hears of the end of a call, whoever ended it. */
  private static final class CountedListener<Q> extends SimpleForwardingServerCallListener<Q> {

    private final InFlightCalls calls;
    private final AtomicBoolean over = new AtomicBoolean();

    CountedListener(ServerCall.Listener<Q> next, InFlightCalls calls) {
      super(next);
      this.calls = calls;
    }

    private void end() {
      if (over.compareAndSet(false, true)) {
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
