package org.tallyring.access;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.tallyring.proto.credential.ShownToken;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.ListNamespacesResponse;

/**
 * Lets gRPC calls pass whose callers have what is needed. Each message is looked at, since a stream
 * may be about one namespace first and then about another.
 */
public final class AuthInterceptor implements ServerInterceptor {

  private final Authenticator gate;

  /** In front of a server's services. */
  public AuthInterceptor(Authenticator gate) {
    this.gate = gate;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (gate.isOpen()) {
      return inContext(Context.current(), Caller.ANYBODY, call, headers, next);
    }
    try {
      String method = call.getMethodDescriptor().getFullMethodName();
      RequiredPermission need = RpcPermissions.of(method);
      if (need == null) {
        throw Errors.of(
            Status.Code.PERMISSION_DENIED,
            ErrorReason.ERROR_REASON_NOT_PERMITTED,
            "call: " + method + " (expected: one that callers may make)");
      }
      if (need.where() == RequiredPermission.Where.NOWHERE) {
        return next.startCall(call, headers);
      }
      AuthorizationContext passage =
          AuthorizationContext.through(
              gate,
              need,
              headers.get(ShownToken.AUTHORIZATION),
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
      GuardedCall<Q, R> guarded = new GuardedCall<>(call, need, passage);
      return guarded.listener(
          inContext(
              Context.current().withValue(AuthorizationContext.KEY, passage),
              passage.caller(),
              guarded,
              headers,
              next));
    } catch (StatusRuntimeException refused) {
      close(call, refused);
      return new ServerCall.Listener<>() {};
    }
  }

  private static <Q, R> ServerCall.Listener<Q> inContext(
      Context context,
      Caller caller,
      ServerCall<Q, R> call,
      Metadata headers,
      ServerCallHandler<Q, R> next) {
    return Contexts.interceptCall(
        context.withValue(CallContext.KEY, CallContext.of(caller, call, headers)),
        call,
        headers,
        next);
  }

  private static void close(ServerCall<?, ?> call, StatusRuntimeException refused) {
    Metadata trailers = refused.getTrailers();
    call.close(refused.getStatus(), trailers == null ? new Metadata() : trailers);
  }

  /** A call whose messages are looked at, each way. */
  private static final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

    private final RequiredPermission need;
    private final AuthorizationContext passage;
    private final AtomicBoolean refused = new AtomicBoolean();

    GuardedCall(ServerCall<Q, R> call, RequiredPermission need, AuthorizationContext passage) {
      super(call);
      this.need = need;
      this.passage = passage;
    }

    private void refuse(StatusRuntimeException why) {
      if (refused.compareAndSet(false, true)) {
        AuthInterceptor.close(delegate(), why);
      }
    }

    /** A watch gets answers for days after its one question. */
    @Override
    public void sendMessage(R message) {
      if (refused.get()) {
        return;
      }
      try {
        passage.renew();
      } catch (StatusRuntimeException notAnyMore) {
        refuse(notAnyMore);
        return;
      }
      super.sendMessage(seenBy(message));
    }

    /** Who asks for all namespaces gets those that he knows. */
    private R seenBy(R message) {
      if (!(message instanceof ListNamespacesResponse all)) {
        return message;
      }
      ListNamespacesResponse.Builder seen = all.toBuilder().clearNamespaces();
      all.getNamespacesList().stream()
          .filter(each -> passage.caller().knows(each.getName()))
          .forEach(seen::addNamespaces);
      @SuppressWarnings("unchecked") // It is of the type that came in.
      R answer = (R) seen.build();
      return answer;
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!refused.get()) {
        super.close(status, trailers);
      }
    }

    ServerCall.Listener<Q> listener(ServerCall.Listener<Q> next) {
      return new SimpleForwardingServerCallListener<>(next) {
        @Override
        public void onMessage(Q message) {
          if (refused.get()) {
            return;
          }
          try {
            passage.renew();
            // A shard refuses the batch and not its producer's stream.
            if (need.dependsOnNamespace() && !(message instanceof EncodedStreamRequest)) {
              RequestNamespaces.each(message, RequestNamespaces.ifNone(need), passage::require);
            }
          } catch (StatusRuntimeException notPermitted) {
            refuse(notPermitted);
            return;
          }
          super.onMessage(message);
        }

        @Override
        public void onHalfClose() {
          if (!refused.get()) {
            super.onHalfClose();
          }
        }
      };
    }
  }
}
