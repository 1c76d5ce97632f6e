package org.tallyring.rpc.call;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.tallyring.rpc.authorization.RequiredPermission;
import org.tallyring.rpc.overload.CallAdmitter;
import org.tallyring.rpc.overload.CallClass;
import org.tallyring.transport.call.DirectMethods;
import org.tallyring.transport.call.Tasks;

/**
 * Authorizes and admits the reads that the current call carries, each as its own call would be,
 * because a round can mix namespaces.
 */
public final class CarriedReads {

  private CarriedReads() {}

  /** Throws if the caller may not make a request. */
  public static void authorize(MethodDescriptor<?, ?> method, Object request) {
    RequiredPermission needed = MethodPolicies.of(method).permission();
    Call carrier = Call.current();
    if (carrier.isAuthenticated()) {
      RequestNamespaces.each(
          request,
          RequestNamespaces.fallback(needed),
          namespace -> needed.require(carrier.caller(), namespace));
    }
  }

  /** Passes each read through admission control. */
  public static <Q extends Message, R> DirectMethods.Handler<Q, R> admitted(
      MethodDescriptor<Q, R> method, MethodTable.Handler<Q, R> handler) {
    CallClass kind = Objects.requireNonNull(MethodPolicies.of(method).admission());
    return (request, deadline, cancelled) -> {
      Call carrier = Call.current();
      CompletableFuture<R> result = new CompletableFuture<>();
      Runnable start =
          () -> {
            if (!result.isDone()) {
              Tasks.run(
                  () -> relay(handler.handle(carrier, request), result),
                  result::completeExceptionally);
            }
          };
      CallAdmitter.Permit permit =
          carrier.acquire(
              RequestNamespaces.of(request),
              kind.forMessage(request, request.getSerializedSize()),
              start,
              result::completeExceptionally);
      var _ = result.whenComplete((response, failure) -> permit.release(result.isCancelled()));
      return result;
    };
  }

  private static <R> void relay(CompletableFuture<R> read, CompletableFuture<R> result) {
    var _ = read.thenApply(result::complete).exceptionally(result::completeExceptionally);
    var _ = result.whenComplete((response, failure) -> read.cancel(false));
  }
}
