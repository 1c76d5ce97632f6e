package org.tallyring.aggregator.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetTopologyRequest;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordStreamRequest;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.TopologyServiceGrpc;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.rpc.overload.RequestMemory;
import org.tallyring.rpc.overload.ServerLimits;

/** Tests the limits on calls, resets, connections and header size. No cluster is needed. */
final class ServerLimitsTest {

  private static final int CALLS = 3;
  private static final int CONNECTIONS = 4;
  private static final int HEADER_BYTES = 4_096;

  private final PrometheusMeterRegistry metrics =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private AggregatorServer server;
  private ManagedChannel channel;

  @BeforeEach
  void start() {
    server =
        AggregatorServer.start(
            new AggregatorConfig(
                "127.0.0.1",
                0,
                List.of("127.0.0.1:1"),
                InstantSource.system(),
                metrics,
                Set.of(),
                ServerSecurity.NONE,
                new ServerLimits(CALLS, CONNECTIONS, HEADER_BYTES)));
    channel =
        Grpc.newChannelBuilder("127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
            .build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  private HttpResponse<String> get(String path, String... headers) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private double gauge(String name) {
    return metrics.get(name).tag("server", "aggregator").gauge().value();
  }

  /** A stream that stays open until the test ends it. Its future tracks the first response. */
  private final class OpenCall implements StreamObserver<ServerReflectionResponse> {

    private final CompletableFuture<Void> firstResponse = new CompletableFuture<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();
    private final StreamObserver<ServerReflectionRequest> requests =
        ServerReflectionGrpc.newStub(channel).serverReflectionInfo(this);

    OpenCall() {
      requests.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
    }

    @Override
    public void onNext(ServerReflectionResponse response) {
      firstResponse.complete(null);
    }

    @Override
    public void onError(Throwable failure) {
      firstResponse.completeExceptionally(failure);
      end.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }
  }

  /** Resets streams as missed deadlines do, and returns when the server has read the resets. */
  private void cancelCalls(int count) {
    for (int i = 0; i < count; i++) {
      ClientCall<HealthCheckRequest, HealthCheckResponse> call =
          channel.newCall(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT);
      call.start(new ClientCall.Listener<>() {}, new Metadata());
      call.cancel("the deadline has passed", null);
    }
    var _ =
        catchThrowable(() ->
            HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance()));
  }

  @Test
  void largeBodiesInFlightAreLimitedToAShareOfTheHeap() throws Exception {
    int bytes = 4 << 20;
    RequestMemory others = new RequestMemory();
    others.add(Runtime.getRuntime().maxMemory());
    try {
      assertThat(postInvalid(bytes).body()).contains("OVERLOADED", "TALLY_HEAP");
      assertThat(postInvalid(1_000).statusCode()).isEqualTo(400);
      assertOtherFramingsAreRejected(new byte[bytes]);
    } finally {
      others.release();
    }
    assertThat(postInvalid(bytes).statusCode()).isEqualTo(400);
  }

  private void assertOtherFramingsAreRejected(byte[] body) throws Exception {
    HttpRequest.Builder events =
        HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + server.port() + "/v1/namespaces/default/events"));
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(compressed)) {
      gzip.write(body);
    }
    for (HttpRequest.Builder request :
        List.of(
            events
                .copy()
                .POST(
                    HttpRequest.BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body))),
            events
                .copy()
                .header("content-encoding", "gzip")
                .POST(HttpRequest.BodyPublishers.ofByteArray(compressed.toByteArray())))) {
      assertThat(http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body())
          .contains("OVERLOADED", "TALLY_HEAP");
    }
    RecordRequest message =
        RecordRequest.newBuilder()
            .setRequestId(ByteString.copyFrom(body, 0, body.length - 100))
            .build();
    for (String compression : List.of("identity", "gzip")) {
      Throwable rejection =
          catchThrowable(() ->
              CounterServiceGrpc.newBlockingStub(channel)
                  .withCompression(compression)
                  .record(message));
      assertThat(Errors.reasonOf(rejection))
          .as("%s: %s", compression, rejection)
          .isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    }
  }

  private HttpResponse<String> postInvalid(int bytes) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/v1/namespaces"))
            .header("content-type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString("]".repeat(bytes)))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void aStreamedMessageThatDoesNotFitTheHeapEndsItsStream() {
    RequestMemory others = RequestMemory.ofStreamedMessage();
    others.add(Runtime.getRuntime().maxMemory());
    try {
      CompletableFuture<Throwable> failure = new CompletableFuture<>();
      CounterServiceGrpc.newStub(channel)
          .recordStream(
              new StreamObserver<>() {
                @Override
                public void onNext(RecordStreamResponse response) {}

                @Override
                public void onError(Throwable cause) {
                  failure.complete(cause);
                }

                @Override
                public void onCompleted() {}
              })
          .onNext(RecordStreamRequest.getDefaultInstance());

      assertThat(Errors.reasonOf(failure.join()))
          .as("%s", failure.join())
          .isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    } finally {
      others.release();
    }
    await().until(() -> gauge("tallyring.calls") == 0);
  }

  @Test
  void aStreamThatHasRespondedAlsoEndsWithAStatus() {
    RequestMemory others = RequestMemory.ofStreamedMessage();
    // All tenants together may hold 1.5 times the share.
    others.add(Runtime.getRuntime().maxMemory() / 16 * 3 / 2 - 10_000);
    try {
      OpenCall call = new OpenCall();
      call.firstResponse.join();
      call.requests.onNext(
          ServerReflectionRequest.newBuilder().setListServices("x".repeat(10_000)).build());

      assertThat(call.end.join().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    } finally {
      others.release();
    }
  }

  @Test
  void cancelledCallsLeaveTheOthersOfTheirConnectionOpen() {
    OpenCall unrelated = new OpenCall();
    unrelated.firstResponse.join();

    cancelCalls(1_500);

    unrelated.requests.onCompleted();
    assertThat(unrelated.end.join()).isEqualTo(Status.OK);
  }

  @Test
  void closesAConnectionThatExceedsTheLimitOnResets() {
    assertThat(ServerLimits.DEFAULT.maxResets()).isEqualTo(100_000);
    OpenCall unrelated = new OpenCall();
    unrelated.firstResponse.join();

    await()
        .until(() -> {
          cancelCalls(1_000);
          return unrelated.end.isDone();
        });

    // The client sees the server's GOAWAY, unless one of its writes fails first.
    assertThat(unrelated.end.join().getCode())
        .isIn(Status.Code.RESOURCE_EXHAUSTED, Status.Code.UNAVAILABLE);
  }

  @Test
  void rejectsCallsOverTheLimitWithARetryableError() throws Exception {
    List<OpenCall> open = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      OpenCall call = new OpenCall();
      call.firstResponse.join();
      open.add(call);
    }
    assertThat(gauge("tallyring.calls")).isEqualTo(CALLS);

    OpenCall tooMany = new OpenCall();
    Throwable rejection = requireNonNull(catchThrowable(tooMany.firstResponse::join).getCause());
    assertThat(Status.fromThrowable(rejection).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(Errors.reasonOf(rejection)).isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    assertThat(Errors.retryDelayOf(rejection)).isPresent();
    HttpResponse<String> response = get("/v1/namespaces");
    assertThat(response.statusCode()).isEqualTo(429);
    assertThat(response.headers().firstValue("retry-after")).contains("1");
    assertThat(response.body()).contains("\"OVERLOADED\"").contains("limit of 3 calls in flight");
    assertThat(get("/livez").statusCode()).isEqualTo(200);
    assertThat(metrics.get("tallyring.refused.calls").functionCounter().count()).isEqualTo(2);

    open.get(0).requests.onCompleted();
    open.get(1).requests.onError(new CompletionException("hung up", null));
    await().until(() -> gauge("tallyring.calls") == 1);
    assertThat(get("/v1/namespaces").statusCode()).isEqualTo(503);
    new OpenCall().firstResponse.join();
    await().until(() -> gauge("tallyring.calls") == 2);
  }

  @Test
  void aStalledUploadTakesNoCallSlot() throws Exception {
    try (Socket upload = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      upload.setSoTimeout(30_000);
      String head =
          """
          POST /v1/batch HTTP/1.1\r
          host: localhost\r
          content-length: 100\r
          expect: 100-continue\r
          \r
          """;
      upload.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
      assertThat(upload.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");
      // The server sends that response just before it handles the request.
      assertThat(get("/livez").statusCode()).isEqualTo(200);

      assertThat(gauge("tallyring.calls")).isZero();
    }
  }

  @Test
  void rejectsOversizedHeadersAndServesLaterCalls() throws Exception {
    String large = "x".repeat(HEADER_BYTES);
    assertThat(get("/livez", "x-large", large).statusCode()).isEqualTo(431);

    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("x-large", Metadata.ASCII_STRING_MARSHALLER), large);
    var stub = TopologyServiceGrpc.newBlockingStub(channel);
    assertThat(
            catchThrowable(() ->
                stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .getTopology(GetTopologyRequest.getDefaultInstance())))
        .as("the server has told the client how much it takes")
        .hasMessageStartingWith("INTERNAL");
    assertThat(catchThrowable(() -> stub.getTopology(GetTopologyRequest.getDefaultInstance())))
        .as("there is no cluster")
        .hasMessageStartingWith("UNAVAILABLE");
  }

  @Test
  void closesAConnectionOverTheLimit() throws IOException {
    List<Socket> open = new ArrayList<>();
    try {
      for (int i = 0; i <= CONNECTIONS; i++) {
        open.add(new Socket(InetAddress.getLoopbackAddress(), server.port()));
      }
      Socket last = open.get(CONNECTIONS);
      last.setSoTimeout(30_000);
      assertThat(catchThrowable(() -> last.getInputStream().read()))
          .hasMessageContaining("Connection reset");
      assertThat(gauge("tallyring.connections")).isEqualTo(CONNECTIONS);
    } finally {
      for (Socket socket : open) {
        socket.close();
      }
    }
    await().until(() -> gauge("tallyring.connections") == 0);
  }
}
