package org.tallyring.shardserver.grpc;

import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status.Code;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.tallyring.proto.call.DirectMethods;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.peer.Calls;

/**
 * Assembles AdminService from the handlers of its methods. A shard does not start if one is
 * unbound.
 */
final class AdminEndpoint implements BindableService {

  private final ServerServiceDefinition.Builder service =
      ServerServiceDefinition.builder(AdminServiceGrpc.getServiceDescriptor());

  /** Fails fast without ZooKeeper; some calls would otherwise block past their deadline. */
  private final Supplier<SessionState> session;

  private final DirectCalls direct;
  private DirectMethods directMethods = DirectMethods.NONE;

  AdminEndpoint(Supplier<SessionState> session, DirectCalls direct) {
    this.session = session;
    this.direct = direct;
  }

  /** The methods that were bound as {@link #unary}, for the aggregator in this process. */
  DirectMethods directMethods() {
    return directMethods;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return service.build();
  }

  <Q, R> void unary(MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
    directMethods = directMethods.with(method, direct.admin(method, handler));
    observed(method, (request, call) -> Calls.respond(call, handler.apply(request)));
  }

  /** Binds a unary method that needs ZooKeeper. */
  <Q, R> void guarded(MethodDescriptor<Q, R> method, Function<Q, CompletableFuture<R>> handler) {
    unary(
        method,
        request -> {
          SessionState state = session.get();
          if (state != SessionState.CONNECTED) {
            throw Errors.retryable(
                Code.UNAVAILABLE,
                ErrorReason.ERROR_REASON_NO_SESSION,
                "the shard rejects this admin call while its ZooKeeper session is "
                    + state
                    + ". Check that ZooKeeper is reachable",
                Duration.ofMillis(200));
          }
          return handler.apply(request);
        });
  }

  /** Binds a unary or server-streaming method whose handler writes to the response observer. */
  <Q, R> void observed(
      MethodDescriptor<Q, R> method, BiConsumer<Q, ServerCallStreamObserver<R>> handler) {
    ServerCalls.UnaryMethod<Q, R> invoke =
        (request, call) -> handler.accept(request, (ServerCallStreamObserver<R>) call);
    service.addMethod(
        method,
        method.getType() == MethodDescriptor.MethodType.UNARY
            ? ServerCalls.asyncUnaryCall(invoke)
            : ServerCalls.asyncServerStreamingCall(invoke::invoke));
  }

  <Q, R> void bidirectional(
      MethodDescriptor<Q, R> method, ServerCalls.BidiStreamingMethod<Q, R> handler) {
    service.addMethod(method, ServerCalls.asyncBidiStreamingCall(handler));
  }
}
