package org.tallyring.aggregator.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.testkit.Waits.TIMEOUT;

import io.grpc.ConnectivityState;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.proto.v1.WatchTopologyRequest;
import org.tallyring.proto.v1.WatchTopologyResponse;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
final class GracefulShutdownTest {

  @Test
  void readinessFailsAndStreamsEndWhileCallsInFlightFinish() throws Exception {
    try (RunningAggregator running = new RunningAggregator()) {
      CompletableFuture<StreamObserver<RecordResponse>> held = new CompletableFuture<>();
      running.servers.stubs.on(
          CounterServiceGrpc.getRecordMethod(), (request, call) -> held.complete(call));
      var inFlight =
          CounterServiceGrpc.newFutureStub(running.channel)
              .record(RecordRequest.getDefaultInstance());
      Iterator<WatchTopologyResponse> watch =
          TopologyServiceGrpc.newBlockingStub(running.channel)
              .withDeadlineAfter(TIMEOUT)
              .watchTopology(WatchTopologyRequest.getDefaultInstance());
      watch.next();
      Iterator<QueryResponse> queryWatch =
          QueryServiceGrpc.newBlockingStub(running.channel)
              .withDeadlineAfter(TIMEOUT)
              .watchQuery(QueryRequest.newBuilder().setK(1).build());
      queryWatch.next();
      CompletableFuture<Long> rankings =
          running.stream(
              HttpRequest.newBuilder(
                  running.uri("/v1/namespaces/default/metrics/clicks/top-k/stream")));
      assertThat(held).succeedsWithin(TIMEOUT);

      CompletableFuture<Void> closed =
          CompletableFuture.runAsync(
              running.aggregator::closeGracefully, task -> new Thread(task).start());

      assertThatThrownBy(() -> watch.forEachRemaining(topology -> {}))
          .hasMessageStartingWith("UNAVAILABLE: the aggregator is shutting down");
      assertThatThrownBy(() -> queryWatch.forEachRemaining(result -> {}))
          .hasMessageStartingWith("UNAVAILABLE: the aggregator is shutting down");
      assertThat(rankings).succeedsWithin(TIMEOUT);
      // GOAWAY has moved the client off its connection, although a call is in flight on it.
      await().until(() -> running.channel.getState(false) == ConnectivityState.IDLE);
      assertThat(running.get("/readyz").statusCode()).isEqualTo(503);
      assertThat(running.get("/livez").statusCode()).isEqualTo(200);
      await().until(() -> running.get("/top-k").statusCode() == 503);
      assertThatThrownBy(() ->
              TopologyServiceGrpc.newBlockingStub(running.channel)
                  .getTopology(GetTopologyRequest.getDefaultInstance()))
          .satisfies(
              e -> assertThat(Errors.reasonOf(e)).isEqualTo(ErrorReason.ERROR_REASON_NOT_READY));
      assertThat(closed).isNotDone();

      RecordResponse applied = RecordResponse.newBuilder().setApplied(1).build();
      held.join().onNext(applied);
      held.join().onCompleted();

      assertThat(inFlight).succeedsWithin(TIMEOUT).isEqualTo(applied);
      assertThat(closed).succeedsWithin(TIMEOUT);
    }
  }

  @Test
  void finishesAGrpcCallWhoseMessageIsStillArriving() throws Exception {
    try (RunningAggregator running = new RunningAggregator();
        Socket upload = new Socket(InetAddress.getLoopbackAddress(), running.aggregator.port())) {
      upload.setSoTimeout((int) TIMEOUT.toMillis());
      String head =
          """
          POST /tallyring.v1.TopologyService/GetTopology HTTP/1.1\r
          host: localhost\r
          content-type: application/grpc-web\r
          content-length: 5\r
          connection: close\r
          expect: 100-continue\r
          \r
          """;
      upload.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
      assertThat(upload.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");
      CompletableFuture<Void> closed =
          CompletableFuture.runAsync(
              running.aggregator::closeGracefully, task -> new Thread(task).start());
      await().until(() -> running.get("/top-k").body().contains("shutting down"));

      upload.getOutputStream().write(new byte[5]);

      assertThat(upload.getInputStream().readAllBytes()).asString().contains("grpc-status: 0");
      assertThat(closed).succeedsWithin(TIMEOUT);
    }
  }
}
