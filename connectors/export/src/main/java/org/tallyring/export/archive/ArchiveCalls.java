package org.tallyring.export.archive;

import io.grpc.stub.AbstractBlockingStub;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Calls a cluster, and retries while it is unavailable. */
record ArchiveCalls(ServerConnection connection, Duration retryTimeout, Consumer<String> notes) {

  <T> T call(Function<AdminServiceBlockingStub, T> rpc) {
    return call(AdminServiceGrpc.newBlockingStub(connection.channel()), rpc);
  }

  private <S extends AbstractBlockingStub<S>, T> T call(S stub, Function<S, T> rpc) {
    return connection.callWithin(
        retryTimeout, stub, rpc, failure -> notes.accept("waiting: " + failure.getMessage()));
  }

  /** Fails at once if the server is unreachable. */
  void connect() {
    connection.call(
        TopologyServiceGrpc.newBlockingStub(connection.channel()),
        stub -> stub.getTopology(GetTopologyRequest.getDefaultInstance()));
  }

  Topology topology() {
    return call(
            TopologyServiceGrpc.newBlockingStub(connection.channel()),
            stub -> stub.getTopology(GetTopologyRequest.getDefaultInstance()))
        .getTopology();
  }

  /** A definition without its webhooks, whose URLs can hold secrets, and their rules. */
  NamespaceDefinition definition(String namespace) {
    NamespaceDefinition.Builder definition =
        call(
                admin ->
                    admin.getNamespace(GetNamespaceRequest.newBuilder().setName(namespace).build()))
            .getNamespace()
            .toBuilder()
            .clearRules()
            .clearWebhooks();
    return (definition.hasTimeZone()
            ? definition.setTimeZone(
                TimeZone.newBuilder().setName(definition.getTimeZone().getName()))
            : definition)
        .build();
  }

  Optional<NamespaceDefinition> findDefinition(String namespace) {
    try {
      return Optional.of(definition(namespace));
    } catch (ConnectorException failure) {
      if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND) {
        return Optional.empty();
      }
      throw failure;
    }
  }
}
