package org.tallyring.aggregator.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.aggregator.web.http.RequestBody;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.rpc.call.MethodTable;
import org.tallyring.rpc.overload.RequestMemory;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;

/**
 * Tests that a request is limited while it arrives. Most requests here never end, so a server that
 * buffers them first responds only with a timeout.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RequestBoundsTest {
  private static final String RECORD = "/tallyring.v1.CounterService/Record";
  private static final String JSON = "application/json";
  private static final String GRPC = "application/grpc-web";
  private static final int LARGE_BYTES = 100 << 10;
  private static final long HEAP = Runtime.getRuntime().maxMemory();

  private final List<AutoCloseable> held = new ArrayList<>();
  private SecuredAggregator secured;
  private String admin;
  private String shop;
  private String blog;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    secured = new SecuredAggregator(directory);
    admin = secured.token("admin", "admin:*,metrics:*");
    shop = secured.token("shop", "write:shop");
    blog = secured.token("blog", "write:blog");
    secured.running.servers.stubs.on(
        CounterServiceGrpc.getRecordMethod(),
        (request, call) -> {
          call.onNext(RecordResponse.newBuilder().setApplied(1).build());
          call.onCompleted();
        });
  }

  @AfterEach
  void release() throws Exception {
    for (AutoCloseable each : held) {
      each.close();
    }
    held.clear();
  }

  @AfterAll
  void stop() {
    secured.close();
  }

  private void hold(String tenant, long bytes) {
    hold(RequestMemory::new, tenant, bytes);
  }

  /** Waits, because the server may not yet have noticed that the last test's sockets are closed. */
  private void hold(Supplier<RequestMemory> kind, String tenant, long bytes) {
    await()
        .pollDelay(Duration.ZERO)
        .ignoreException(StatusRuntimeException.class)
        .untilAsserted(() -> {
          RequestMemory memory = kind.get();
          memory.set(tenant, bytes);
          held.add(memory::release);
        });
  }

  private Socket begin(String target, String type, String token, String framing)
      throws IOException {
    Socket connection =
        new Socket(InetAddress.getLoopbackAddress(), secured.running.aggregator.port());
    held.add(connection);
    connection.setSoTimeout((int) Waits.TIMEOUT.toMillis());
    String head =
        "%s HTTP/1.1\r\nhost: localhost\r\ncontent-type: %s\r\nauthorization: Bearer %s\r\n%s\r\n\r\n"
            .formatted(target, type, token, framing);
    connection.getOutputStream().write(head.getBytes(US_ASCII));
    return connection;
  }

  /** Sends the start of an endless body, and returns the head of the response. */
  private String sendUnfinished(String target, String type, String token, int bytes)
      throws IOException {
    try (Socket connection = begin(target, type, token, "transfer-encoding: chunked")) {
      OutputStream output = connection.getOutputStream();
      output.write("7fffffff\r\n".getBytes(US_ASCII));
      byte[] piece = new byte[16 << 10];
      // For gRPC, an uncompressed message that is never complete.
      ByteBuffer.wrap(piece).putInt(1, 2 * bytes);
      for (int sent = 0; sent < bytes; sent += piece.length) {
        if (connection.getInputStream().available() > 0) {
          break;
        }
        output.write(piece);
      }
      return head(connection);
    }
  }

  private static String head(Socket connection) throws IOException {
    return new BufferedReader(new InputStreamReader(connection.getInputStream(), US_ASCII))
        .lines()
        .takeWhile(line -> !line.isEmpty())
        .collect(Collectors.joining("\n"));
  }

  private int post(String path, String token, String json) throws Exception {
    return secured
        .running
        .post(path, json + " ".repeat(LARGE_BYTES), "authorization", "Bearer " + token)
        .statusCode();
  }

  private int postEvent(String namespace, String token) throws Exception {
    return post(
        "/v1/namespaces/" + namespace + "/events", token, "{\"metric\":\"clicks\",\"key\":\"a\"}");
  }

  private RecordResponse record(String namespace, String token, int bytes) {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace(namespace);
    request.addIncrementsBuilder().setKey(ByteString.copyFrom(new byte[bytes]));
    return CounterServiceGrpc.newBlockingStub(secured.channel(token)).record(request.build());
  }

  @Test
  void noRouteReadsBeyondTheLimit() throws Exception {
    int bytes = RequestBody.MAX_BYTES + 1;
    for (String token : List.of(admin, "unknown")) {
      for (String route : secured.running.aggregator.routes()) {
        String target = route.replace("{route}", "b").replaceAll("\\{\\w+}", "default");
        assertThat(sendUnfinished(target, JSON, token, bytes))
            .as(target)
            .containsPattern(route.startsWith("GET") ? "^HTTP/1.1 " : "^HTTP/1.1 (401|413)");
      }
      for (MethodTable.Row<?, ?> row : secured.running.aggregator.methods().rows()) {
        String target = "POST /" + row.method().getFullMethodName();
        assertThat(sendUnfinished(target, GRPC, token, bytes))
            .as(target)
            .containsPattern("grpc-status: (8|16)");
      }
    }
    assertThat(sendUnfinished("POST /nowhere", JSON, admin, bytes)).startsWith("HTTP/1.1 40");
  }

  @Test
  void anOversizedMessageGetsAStatusAndLeavesItsConnectionUsable() {
    for (int bytes : List.of(5 << 20, 20 << 20, 20 << 20)) {
      assertThat(Errors.reasonOf(catchThrowable(() -> record("shop", shop, bytes))))
          .isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE);
    }
    assertThat(record("shop", shop, LARGE_BYTES).getApplied()).isEqualTo(1);
  }

  @Test
  void anOversizedMessageHasAText() {
    RecordRequest.Builder request = RecordRequest.newBuilder().setNamespace("shop");
    request.addIncrementsBuilder().setKey(ByteString.copyFrom(new byte[5 << 20]));
    var stub = CounterServiceGrpc.newBlockingStub(secured.channel(shop));

    for (String compression : List.of("identity", "gzip")) {
      assertThatThrownBy(() -> stub.withCompression(compression).record(request.build()))
          .hasMessage("RESOURCE_EXHAUSTED: request: too large (expected: at most 4 MiB)");
    }
  }

  @Test
  @Tag(Tier.EXTENDED)
  void aStalledMessageGetsAStatus() throws Exception {
    assertThat(head(begin("POST " + RECORD, GRPC, shop, "content-length: 100")))
        .startsWith("HTTP/1.1 200")
        .contains("grpc-status: 4");
  }

  @Test
  void aStalledStrangerLeavesRoomForWriteKeysFromOtherAddresses() throws Exception {
    hold(RequestMemory.ANONYMOUS + "127.0.0.1", HEAP / 64);
    assertThat(track("blog:" + blog, /* gzip= */ false)).isEqualTo(429);
    assertThat(secured.running.admission.problem()).isPresent();
    release();

    hold(RequestMemory.ANONYMOUS + "192.0.2.1", HEAP / 64);
    assertThat(track("blog:" + blog, /* gzip= */ false)).isEqualTo(200);
  }

  @Test
  void aDeclaredLengthTakesNoHeap() throws Exception {
    String framing = "expect: 100-continue\r\ncontent-length: " + RequestBody.MAX_BYTES;
    for (long declared = 0; declared < HEAP / 16; declared += RequestBody.MAX_BYTES) {
      for (String path : List.of("/v1/batch", "/v1/session", "/v1/namespaces/shop/events")) {
        assertThat(head(begin("POST " + path, JSON, shop, framing))).startsWith("HTTP/1.1 100");
      }
    }

    assertThat(postEvent("shop", shop)).isEqualTo(200);
  }

  @Test
  void aTenantWithoutHeapIsRejectedOnArrivalAndOthersAreServed() throws Exception {
    hold("shop", HEAP / 32);

    assertThat(sendUnfinished("POST /v1/namespaces/shop/events", JSON, shop, LARGE_BYTES))
        .startsWith("HTTP/1.1 429");
    assertThat(Errors.reasonOf(catchThrowable(() -> record("shop", shop, LARGE_BYTES))))
        .isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    assertThat(postEvent("blog", blog)).isEqualTo(200);
  }

  @Test
  void aCallerWithoutHeapIsRejectedBeforeItsMessageNamesANamespace() throws Exception {
    hold("caller shop", HEAP / 32);

    assertThat(sendUnfinished("POST " + RECORD, GRPC, shop, LARGE_BYTES))
        .contains("grpc-status: 8", "TALLY_HEAP");
    assertThat(record("blog", blog, LARGE_BYTES).getApplied()).isEqualTo(1);
  }

  @Test
  void callersWithoutATokenFillOnlyTheirOwnShare() throws Exception {
    hold(RequestMemory.ANONYMOUS, HEAP);

    for (String path : List.of("/v1/batch", "/v1/session")) {
      assertThat(sendUnfinished("POST " + path, JSON, "unknown", 32 << 10))
          .startsWith("HTTP/1.1 429");
    }
    assertThat(postEvent("shop", shop)).isEqualTo(200);
    assertThat(record("shop", shop, LARGE_BYTES).getApplied()).isEqualTo(1);
    assertThat(secured.running.post("/v1/session", "{\"token\":\"" + shop + "\"}").statusCode())
        .isEqualTo(200);
    assertThat(
            HealthGrpc.newBlockingStub(secured.running.channel)
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus())
        .isEqualTo(ServingStatus.SERVING);
  }

  @Test
  void requestsThatStrangersKeepOpenFillOnlyTheirOwnShare() throws Exception {
    hold(RequestMemory::ofOpenRequest, RequestMemory.ANONYMOUS, HEAP);

    assertThat(head(begin("POST /v1/batch", JSON, "unknown", "content-length: 100")))
        .startsWith("HTTP/1.1 429");
    assertThat(
            head(
                begin("POST /grpc.health.v1.Health/Check", GRPC, "unknown", "content-length: 100")))
        .contains("grpc-status: 8", "TALLY_HEAP");
    // A late rejection would race with the first status.
    for (int attempt = 0; attempt < 200; attempt++) {
      var watch =
          HealthGrpc.newBlockingStub(secured.running.channel)
              .withDeadlineAfter(Waits.TIMEOUT)
              .watch(HealthCheckRequest.getDefaultInstance());
      assertThat(Errors.reasonOf(catchThrowable(() -> watch.forEachRemaining(status -> {}))))
          .isEqualTo(ErrorReason.ERROR_REASON_OVERLOADED);
    }
    assertThat(postEvent("shop", shop)).isEqualTo(200);
    assertThat(record("shop", shop, LARGE_BYTES).getApplied()).isEqualTo(1);
  }

  @Test
  void aCallerWithTooManyOpenRequestsIsRejectedAndOthersAreServed() throws Exception {
    hold(RequestMemory::ofOpenRequest, "caller shop", HEAP / 16);

    assertThat(head(begin("POST " + RECORD, GRPC, shop, "content-length: 100")))
        .contains("grpc-status: 8", "TALLY_HEAP");
    assertThat(record("blog", blog, LARGE_BYTES).getApplied()).isEqualTo(1);
  }

  @Test
  void onlyAValidWriteKeyChargesItsNamespace() throws Exception {
    hold("shop", HEAP / 32);

    for (boolean gzip : List.of(false, true)) {
      assertThat(track("shop:" + shop, gzip)).isEqualTo(429);
      assertThat(track("shop:" + blog, gzip)).isEqualTo(403);
      assertThat(track("blog:" + blog, gzip)).isEqualTo(200);
    }
  }

  private int track(String writeKey, boolean gzip) throws Exception {
    String json =
        "{\"batch\":[{\"type\":\"track\",\"event\":\"Clicks\",\"properties\":{\"product_id\":\"a\"}}],\"writeKey\":\"%s\"}"
            .formatted(writeKey);
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    try (OutputStream output = gzip ? new GZIPOutputStream(body) : body) {
      output.write((json + " ".repeat(LARGE_BYTES)).getBytes(US_ASCII));
    }
    return secured
        .running
        .send(
            HttpRequest.newBuilder(secured.running.uri("/v1/batch"))
                .header("content-encoding", gzip ? "gzip" : "identity")
                .POST(HttpRequest.BodyPublishers.ofByteArray(body.toByteArray())))
        .statusCode();
  }
}
