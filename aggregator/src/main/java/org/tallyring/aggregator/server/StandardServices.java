package org.tallyring.aggregator.server;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.InternalServer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.MethodTable;

/** Serves health and reflection with the services of grpc-java, which expect its own server. */
final class StandardServices {

  private StandardServices() {}

  static void addTo(MethodTable table, HealthStatusManager health) {
    ServerInterceptor context = new InServerContext(new Listing(table));
    table
        .add(ServerInterceptors.intercept(health.getHealthService(), context))
        .add(ServerInterceptors.intercept(ProtoReflectionServiceV1.newInstance(), context));
  }

  /** A health watch ends with its context, and reflection finds its server there. */
  private record InServerContext(Server server) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      Context.CancellableContext context =
          Context.current().withValue(InternalServer.SERVER_CONTEXT_KEY, server).withCancellation();
      Call.current().onEnd(context::close);
      return Contexts.interceptCall(context, call, headers, next);
    }
  }

  /** A server that only lists the services. */
  private static final class Listing extends Server {
    private final MethodTable table;

    Listing(MethodTable table) {
      this.table = table;
    }

    @Override
    public List<ServerServiceDefinition> getImmutableServices() {
      return table.services().stream().map(Listing::definition).toList();
    }

    private static ServerServiceDefinition definition(ServiceDescriptor service) {
      ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(service);
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        definition.addMethod(
            method,
            (call, headers) -> {
              throw new UnsupportedOperationException("the method table has the handler");
            });
      }
      return definition.build();
    }

    @Override
    public Server start() {
      return this;
    }

    @Override
    public Server shutdown() {
      return this;
    }

    @Override
    public Server shutdownNow() {
      return this;
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }

    @Override
    public void awaitTermination() {}
  }
}
