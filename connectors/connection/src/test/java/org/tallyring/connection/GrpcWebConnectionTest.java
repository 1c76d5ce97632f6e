package org.tallyring.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** Tests the wire format against a fake server. The system tests use a real aggregator. */
final class GrpcWebConnectionTest {

  private static final int MAX_RESPONSE_BYTES = 100;

  private static final String HEADER =
      "HTTP/1.1 200 OK\r\nContent-Type: application/grpc-web+proto\r\ncontent-length: ";

  private final ServerSocket server;
  private final GrpcWebConnection connection;

  GrpcWebConnectionTest() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    connection =
        new GrpcWebConnection(
            new HostPort("127.0.0.1", server.getLocalPort()),
            Duration.ofSeconds(30),
            Credentials.of(null, ShownToken.of("secret")),
            MAX_RESPONSE_BYTES);
  }

  @AfterEach
  void close() throws IOException {
    connection.close();
    server.close();
  }

  @Test
  void reusesOneConnectionForSeveralCalls() throws Exception {
    String body = "\0\0\0\0\2hi\u0080\0\0\0\20grpc-status: 0\r\n";
    CompletableFuture<String> lastRequest =
        serve(HEADER + body.length() + "\r\n\r\n" + body, "what?", "again?");

    assertThat(connection.call("a.Service/Get", "what?".getBytes(ISO_8859_1)))
        .asString()
        .isEqualTo("hi");
    assertThat(connection.call("a.Service/Get", "again?".getBytes(ISO_8859_1)))
        .asString()
        .isEqualTo("hi");

    assertThat(lastRequest.get())
        .startsWith("POST /a.Service/Get HTTP/1.1\r\n")
        .contains("\r\nAuthorization: Bearer secret\r\n", "\r\nContent-Length: 11\r\n")
        .endsWith("\r\n\r\n\0\0\0\0\6again?");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\0\0\22\4\0\0\0\0\0\0\3\0\0\0\u0080",
        "HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\n\r\n",
        "HTTP/1.1 200 OK\r\ncontent-type: text/html\r\ncontent-length: 5\r\n\r\nhello",
        // An error status, without a message and after one.
        HEADER + "21\r\n\r\n\u0080\0\0\0\20grpc-status: 5\r\n",
        HEADER + "28\r\n\r\n\0\0\0\0\2hi\u0080\0\0\0\20grpc-status: 5\r\n",
        // A message that is truncated, longer than the body, compressed, or above the size limit.
        HEADER + "28\r\n\r\n\0\0\0\0\2hi",
        HEADER + "28\r\n\r\n\0\0\0\1\2hi\u0080\0\0\0\20grpc-status: 0\r\n",
        HEADER + "28\r\n\r\n\1\0\0\0\2hi\u0080\0\0\0\20grpc-status: 0\r\n",
        HEADER + "101\r\n\r\n",
      })
  void rejectsErrorsAndMalformedResponses(String response) throws Exception {
    CompletableFuture<String> lastRequest = serve(response, "what?");

    assertThatThrownBy(() -> connection.call("a.Service/Get", "what?".getBytes(ISO_8859_1)))
        .isInstanceOf(IOException.class);

    assertThat(lastRequest.get()).endsWith("what?");
  }

  /** Sends the same response to each request, then closes. Completes with the last request. */
  private CompletableFuture<String> serve(String response, String... payloads) {
    return CompletableFuture.supplyAsync(() -> {
      try (Socket caller = server.accept()) {
        String request = "";
        for (String payload : payloads) {
          request = read(caller.getInputStream(), payload);
          caller.getOutputStream().write(response.getBytes(ISO_8859_1));
        }
        return request;
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
    });
  }

  private static String read(InputStream in, String end) throws IOException {
    StringBuilder read = new StringBuilder();
    while (!read.toString().endsWith(end)) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("ended after " + read);
      }
      read.append((char) next);
    }
    return read.toString();
  }
}
