package org.tallyring.aggregator.server;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import org.tallyring.rpc.authorization.Role;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.MethodPolicies;

/**
 * Passes the original caller of an admin call to the shard for its audit log. Otherwise the shard
 * would see only the aggregator.
 */
final class CallerPropagation implements ClientInterceptor {

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {

    Call cause = Call.currentOrNull();
    ClientCall<Q, R> call = next.newCall(method, options);
    if (cause == null || MethodPolicies.of(method).permission().role() != Role.ADMIN) {
      return call;
    }
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        cause.origin().addTo(headers);
        super.start(listener, headers);
      }
    };
  }
}
