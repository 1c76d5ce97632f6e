package org.tallyring.export.archive;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.Topology;
import org.tallyring.proto.v1.TopologyServiceGrpc;

/** Calls a cluster, and retries while it is unavailable. */
record ArchiveCalls(ServerConnection connection, Duration retryTimeout, Consumer<String> notes) {

  private static final Duration FIRST_ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  <T> T call(Function<AdminServiceBlockingStub, T> rpc) {
    return call(connection.adminStub(), rpc);
  }

  private <S extends AbstractBlockingStub<S>, T> T call(S stub, Function<S, T> rpc) {
    return connection.callWithin(
        retryTimeout, stub, rpc, failure -> notes.accept("waiting: " + failure.getMessage()));
  }

  /** Starts an idempotent call. The result waits for it, and retries if that attempt has failed. */
  <Q, R> Supplier<R> start(MethodDescriptor<Q, R> method, Q request) {
    Future<R> first =
        ClientCalls.futureUnaryCall(
            connection
                .channel()
                .newCall(method, CallOptions.DEFAULT.withDeadlineAfter(FIRST_ATTEMPT_TIMEOUT)),
            request);
    return () -> {
      try {
        return Futures.getUnchecked(first);
      } catch (UncheckedExecutionException failed) {
        return call(admin ->
            ClientCalls.blockingUnaryCall(
                admin.getChannel(), method, admin.getCallOptions(), request));
      }
    };
  }

  /** Fails at once if the server is unreachable. */
  void connect() {
    connection.topology();
  }

  Topology topology() {
    return call(
            TopologyServiceGrpc.newBlockingStub(connection.channel()),
            stub -> stub.getTopology(GetTopologyRequest.getDefaultInstance()))
        .getTopology();
  }

  List<SourcePosition> positions(String namespace, String source) {
    GetSourcePositionsRequest request =
        GetSourcePositionsRequest.newBuilder().setNamespace(namespace).setSource(source).build();
    return call(
            CounterServiceGrpc.newBlockingStub(connection.channel()),
            stub -> stub.getSourcePositions(request))
        .getPositionsList();
  }

  boolean mayHaveCounts(String namespace) {
    GetMetricStatsResponse stats =
        call(admin ->
            admin.getMetricStats(
                GetMetricStatsRequest.newBuilder().setNamespace(namespace).build()));
    return stats.getRangesIncluded() < stats.getRangesTotal()
        || stats.getMetricsList().stream().anyMatch(metric -> metric.getHits() > 0);
  }

  /** A definition without its webhooks, whose URLs can hold secrets, and their rules. */
  NamespaceDefinition definition(String namespace) {
    NamespaceDefinition.Builder definition =
        call(admin ->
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
