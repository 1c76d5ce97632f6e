package org.tallyring.aggregator.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.vertx.core.MultiMap;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.testkit.Waits;

/** Tests what browsers, caches and other gRPC libraries send and need. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ProtocolEdgesTest {

  private static final String SITE = "https://shop.example";

  @AutoClose private final RunningAggregator running = new RunningAggregator(Set.of(SITE));

  ProtocolEdgesTest() throws IOException, InterruptedException {}

  /** The JDK's client lets no caller set the host, or send a malformed request. */
  private String exchange(String head) throws IOException {
    try (Socket connection =
        new Socket(InetAddress.getLoopbackAddress(), running.aggregator.port())) {
      connection.setSoTimeout((int) Waits.TIMEOUT.toMillis());
      connection.getOutputStream().write((head + "\r\nconnection: close\r\n\r\n").getBytes(UTF_8));
      return new String(connection.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "localhost:7070, 200",
    "tally.localhost, 200",
    "127.0.0.1:7070, 200",
    "[::1]:7070, 200",
    "Shop.Example:8080, 200",
    "evil.example:7070, 403",
    "localhost.evil.example, 403",
    "127.0.0.1.evil.example:7070, 403"
  })
  void anOpenServerOnLoopbackAcceptsOnlyKnownHosts(String host, int status) throws IOException {
    assertThat(exchange("GET /v1/cluster HTTP/1.1\r\nhost: " + host))
        .startsWith("HTTP/1.1 " + status);
  }

  @Test
  void aPageThatHasReboundItsNameChangesNothing() throws IOException {
    String page = " HTTP/1.1\r\nhost: evil.example:7070\r\norigin: http://evil.example:7070";

    assertThat(exchange("DELETE /v1/namespaces/shop" + page))
        .startsWith("HTTP/1.1 403")
        .contains("FOREIGN_SITE");
    for (String type : List.of("application/grpc-web", "application/grpc")) {
      assertThat(
              exchange(
                  "POST /tallyring.v1.AdminService/DeleteNamespace"
                      + page
                      + "\r\ncontent-type: "
                      + type))
          .contains("grpc-status: 7");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/top-k?window=all, no-cache",
    "/top-k?window=all&format=csv, no-store",
    "/v1/namespaces/default/metrics/clicks/ranking?format=csv&page_size=all, no-store",
    "/metrics, no-store",
    "/healthz, no-store",
    "/nowhere, no-store"
  })
  void noCacheMayReuseAResponse(String target, String directive) throws Exception {
    HttpResponse<String> response = running.get(target);

    assertThat(response.headers().firstValue("cache-control").orElseThrow()).startsWith(directive);
    assertThat(response.headers().allValues("vary")).containsExactly("accept-encoding, origin");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"gzip | gzip", "br, GZIP;q=0.5 | gzip", "gzip;q=0 | ''", "identity | ''"})
  void compressesOnlyIfTheClientAcceptsIt(String accepted, String encoding) throws Exception {
    HttpResponse<String> response =
        running.send(
            HttpRequest.newBuilder(running.uri("/openapi.json"))
                .header("origin", SITE)
                .header("accept-encoding", accepted));

    assertThat(response.headers().firstValue("content-encoding").orElse("")).isEqualTo(encoding);
    assertThat(response.headers().allValues("access-control-allow-origin")).containsExactly(SITE);
    assertThat(response.headers().allValues("vary")).containsExactly("accept-encoding, origin");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /top-k?k=3&_=1799400000000 HTTP/1.1",
        "GET /top-k?_=1799400000000&k=3 HTTP/1.1",
        "GET /top-k?&k=3& HTTP/1.1",
        "GET /top-k? HTTP/1.1",
        "GET //top-k HTTP/1.1",
        "GET http://localhost/top-k HTTP/1.1",
        "GET /top-k HTTP/1.0",
        "HEAD /top-k HTTP/1.1",
        "GET /top-k HTTP/1.1\r\nupgrade: h2c\r\nconnection: upgrade, http2-settings\r\nhttp2-settings: "
      })
  void servesWhatOrdinaryClientsSend(String head) throws IOException {
    assertThat(exchange(head + "\r\nhost: localhost")).matches("(?s)HTTP/1.[01] 200 .*");
  }

  @Test
  void aQueryMayHaveUnencodedUtf8() throws IOException {
    assertThat(exchange("GET /top-k?café=1 HTTP/1.1\r\nhost: localhost"))
        .contains("café: unknown parameter");
  }

  @Test
  void respondsToEveryPipelinedRequest() throws IOException {
    // This route waits for a shard, so the requests queue up.
    String head = "GET /v1/namespaces HTTP/1.1\r\nhost: localhost";

    assertThat(
            exchange((head + "\r\n\r\n").repeat(299) + head).splitWithDelimiters("HTTP/1.1 200", 0))
        .filteredOn("HTTP/1.1 200"::equals)
        .hasSize(300);
  }

  @Test
  void aStubMayNameAListOfAddresses() {
    var builder = NettyChannelBuilder.forAddress("127.0.0.1", running.aggregator.port());
    InternalNettyChannelBuilder.disableCheckAuthority(builder);
    ManagedChannel channel =
        builder.usePlaintext().overrideAuthority("10.0.0.1:7070,10.0.0.2:7070").build();
    try {
      assertThat(
              TopKServiceGrpc.newBlockingStub(channel)
                  .getTopK(GetTopKRequest.getDefaultInstance())
                  .hasLabel())
          .isTrue();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aRequestThatIsNotHttpGetsAnErrorDocument() throws IOException {
    assertThat(exchange("GET /top-k?prefix=oak desk HTTP/1.1\r\nhost: localhost"))
        .contains(" 400 ", "\"reason\":\"BAD_PARAMETER\"");
  }

  @ParameterizedTest
  @CsvSource({"deflate, 0", "snappy, 12", "gzip, 3"})
  void aDeflatedMessageIsDecodedOnlyByItsOwnEncoding(String encoding, String status)
      throws IOException {
    ByteArrayOutputStream deflated = new ByteArrayOutputStream();
    try (OutputStream output = new DeflaterOutputStream(deflated)) {
      GetTopKRequest.newBuilder().setK(3).build().writeTo(output);
    }
    byte[] frame =
        ByteBuffer.allocate(5 + deflated.size())
            .put((byte) 1)
            .putInt(deflated.size())
            .put(deflated.toByteArray())
            .array();

    try (var client = new Http2Client(running.aggregator.port())) {
      MultiMap fields =
          client
              .post(
                  "/tallyring.v1.TopKService/GetTopK",
                  frame,
                  Map.of("content-type", "application/grpc", "grpc-encoding", encoding))
              .join()
              .fields();

      assertThat(fields.get("grpc-status")).isEqualTo(status);
      assertThat(fields.contains("grpc-accept-encoding")).isEqualTo(encoding.equals("snappy"));
    }
  }
}
