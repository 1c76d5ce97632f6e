package org.tallyring.aggregator.server;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.CallContext;
import org.tallyring.access.RequiredPermission;
import org.tallyring.access.Role;
import org.tallyring.access.RpcPermissions;
import org.tallyring.aggregator.web.http.RestAuthorizer;

/**
 * Passes the original caller of an admin call to the shard for its audit log. Otherwise the shard
 * would see only the aggregator.
 */
final class CallerPropagation implements ClientInterceptor {

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {

    RequiredPermission permission = RpcPermissions.of(method.getFullMethodName());
    CallContext caller = permission != null && permission.role() == Role.ADMIN ? caller() : null;
    if (caller == null) {
      return next.newCall(method, options);
    }
    // gRPC runs a call's listener in the context that created the call. A retry at another shard
    // starts in that listener, outside the request's thread, and finds the caller there.
    Context withCaller = caller.asGrpcContext();
    Context previous = withCaller.attach();
    ClientCall<Q, R> call;
    try {
      call = next.newCall(method, options);
    } finally {
      withCaller.detach(previous);
    }
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        caller.addTo(headers);
        super.start(listener, headers);
      }
    };
  }

  private static @Nullable CallContext caller() {
    CallContext grpcCaller = CallContext.current();
    ServiceRequestContext request = ServiceRequestContext.currentOrNull();
    if (request == null) {
      return grpcCaller;
    }
    return new CallContext(
        grpcCaller == null ? RestAuthorizer.callerOf(request).name() : grpcCaller.caller(),
        request.clientAddress().getHostAddress());
  }
}
