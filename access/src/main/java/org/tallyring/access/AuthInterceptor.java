package org.tallyring.access;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.tallyring.proto.credential.ShownToken;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.recording.Marks;
import org.tallyring.proto.v1.DeleteSnapshotRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetUsageRequest;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;

/**
 * Authenticates and authorizes gRPC calls. Every request message is checked, because the messages
 * of one stream may address different namespaces.
 */
public final class AuthInterceptor implements ServerInterceptor {

  private final Authenticator authenticator;

  public AuthInterceptor(Authenticator authenticator) {
    this.authenticator = authenticator;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (authenticator.isOpen()) {
      return inContext(Context.current(), Caller.ANYBODY, call, headers, next);
    }
    try {
      String method = call.getMethodDescriptor().getFullMethodName();
      RequiredPermission permission = RpcPermissions.of(method);
      if (permission == null) {
        throw Errors.of(
            Status.Code.PERMISSION_DENIED,
            ErrorReason.ERROR_REASON_NOT_PERMITTED,
            "call: " + method + " (expected: a method that this server allows)");
      }
      if (permission.scope() == RequiredPermission.Scope.ANONYMOUS) {
        return next.startCall(call, headers);
      }
      AuthorizationContext authorization =
          AuthorizationContext.authenticate(
              authenticator,
              permission,
              headers.get(ShownToken.AUTHORIZATION),
              call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
      GuardedCall<Q, R> guarded =
          new GuardedCall<>(new AbortableCall<>(call), permission, authorization);
      return guarded.listener(
          inContext(
              Context.current().withValue(AuthorizationContext.KEY, authorization),
              authorization.caller(),
              guarded,
              headers,
              next));
    } catch (StatusRuntimeException rejection) {
      close(call, rejection);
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

  private static void close(ServerCall<?, ?> call, StatusRuntimeException rejection) {
    Metadata trailers = rejection.getTrailers();
    call.close(rejection.getStatus(), trailers == null ? new Metadata() : trailers);
  }

  /** Authorizes each request and filters each response of a call. */
  private static final class GuardedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final AbortableCall<Q, R> call;
    private final RequiredPermission permission;
    private final AuthorizationContext authorization;

    GuardedCall(
        AbortableCall<Q, R> call,
        RequiredPermission permission,
        AuthorizationContext authorization) {
      super(call);
      this.call = call;
      this.permission = permission;
      this.authorization = authorization;
    }

    /**
     * Checks again before each response, because a watch can run for days after its one request.
     */
    @Override
    public void sendMessage(R message) {
      try {
        authorization.renew();
      } catch (StatusRuntimeException revoked) {
        call.abort(revoked);
        return;
      }
      super.sendMessage(ResponseFilter.visibleTo(authorization.caller(), message));
    }

    ServerCall.Listener<Q> listener(ServerCall.Listener<Q> handler) {
      Runnable onEnd =
          getMethodDescriptor().getType() == MethodType.UNARY
              ? () -> {}
              : authorization.onRevocation(call::abort);
      return new SimpleForwardingServerCallListener<>(call.listener(handler, onEnd)) {
        @Override
        public void onMessage(Q message) {
          Q permitted;
          try {
            permitted = authorize(message);
          } catch (StatusRuntimeException denied) {
            call.abort(denied);
            return;
          }
          super.onMessage(permitted);
        }
      };
    }

    @SuppressWarnings("unchecked") // The result has the type that was matched.
    private Q authorize(Q message) {
      authorization.renew();
      if (message instanceof DeleteSnapshotRequest delete) {
        String name = SnapshotAccess.deletableBy(authorization.caller(), delete.getName());
        return (Q) delete.toBuilder().setName(name).build();
      }
      if (message instanceof GetUsageRequest usage) {
        return (Q) UsageAccess.permitted(authorization.caller(), usage);
      }
      // For a record stream, the shard rejects the single batch and keeps the stream open.
      if (permission.dependsOnNamespace() && !(message instanceof EncodedStreamRequest)) {
        RequestNamespaces.each(
            message, RequestNamespaces.fallback(permission), authorization::require);
      }
      if (message instanceof RecordRequest request
          && authorization.caller().writesBlind(request.getNamespace())) {
        return (Q) Marks.blind(request);
      }
      return message instanceof RecordStreamRequest request ? (Q) markBlind(request) : message;
    }

    /** The mark travels with each batch, because servers forward it under their own role. */
    private RecordStreamRequest markBlind(RecordStreamRequest request) {
      RecordStreamRequest.Builder marked = request.toBuilder().clearTogether();
      if (authorization.caller().writesBlind(request.getBatch().getNamespace())) {
        marked.setBatch(Marks.blind(request.getBatch()));
      }
      request.getTogetherList().forEach(each -> marked.addTogether(markBlind(each)));
      return marked.build();
    }
  }
}
