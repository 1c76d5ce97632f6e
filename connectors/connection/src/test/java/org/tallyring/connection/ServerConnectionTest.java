package org.tallyring.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Tests which calls need no channel. The command tests cover the fallback to a channel. */
final class ServerConnectionTest {

  private static final byte[] STATUS = "grpc-status: 0\r\n".getBytes(ISO_8859_1);

  /** The first bytes that a gRPC channel sends. */
  private static final String HTTP2_PREFACE = "PRI * HTTP/2.0";

  private final ServerSocket server;
  private final ServerConnection connection;

  ServerConnectionTest() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    connection =
        ServerConnection.to(
            new HostPort("127.0.0.1", server.getLocalPort()),
            // gRPC-Web gets 10% of this.
            Timeouts.of(Duration.ofMinutes(5)),
            Login.NONE);
  }

  @AfterEach
  void close() throws IOException {
    connection.close();
    server.close();
  }

  @Test
  void readOnlyCallUsesGrpcWeb() {
    GetNamespaceResponse response =
        GetNamespaceResponse.newBuilder()
            .setNamespace(NamespaceDefinition.newBuilder().setName("shop"))
            .build();
    CompletableFuture<String> firstBytes = responder(response.toByteArray());

    assertThat(
            connection.<GetNamespaceResponse>admin(
                stub -> stub.getNamespace(GetNamespaceRequest.getDefaultInstance())))
        .isEqualTo(response);
    assertThat(firstBytes.join()).startsWith("POST /");
  }

  @Test
  void mutatingCallUsesAChannel() {
    CompletableFuture<String> firstBytes = responder(new byte[0]);

    assertThatThrownBy(() ->
            connection.admin(
                stub -> stub.deleteNamespace(DeleteNamespaceRequest.getDefaultInstance())))
        .isInstanceOf(ConnectorException.class);
    assertThat(firstBytes.join()).isEqualTo(HTTP2_PREFACE);
  }

  @Test
  void fallbackOfAnotherThreadDoesNotDisturbACallInFlight() throws IOException {
    CompletableFuture<GetNamespaceResponse> read =
        CompletableFuture.supplyAsync(() ->
            connection.admin(stub -> stub.getNamespace(GetNamespaceRequest.getDefaultInstance())));
    try (Socket reader = server.accept()) {
      server.close();
      assertThat(reader.getInputStream().readNBytes(4)).asString(ISO_8859_1).isEqualTo("POST");

      assertThatThrownBy(() ->
              connection.admin(
                  stub -> stub.deleteNamespace(DeleteNamespaceRequest.getDefaultInstance())))
          .isInstanceOf(ConnectorException.class);
      reader.getOutputStream().write(response(new byte[0]));

      assertThat(read.join()).isEqualTo(GetNamespaceResponse.getDefaultInstance());
    }
  }

  /** Accepts one connection and sends a gRPC-Web response. Completes with the first bytes read. */
  private CompletableFuture<String> responder(byte[] message) {
    CompletableFuture<String> firstBytes = new CompletableFuture<>();
    Thread responder =
        new Thread(() -> {
          try (Socket caller = server.accept()) {
            // Refuse further connections.
            server.close();
            firstBytes.complete(
                new String(caller.getInputStream().readNBytes(HTTP2_PREFACE.length()), ISO_8859_1));
            caller.getOutputStream().write(response(message));
            // Wait until the client closes the connection.
            caller.getInputStream().readAllBytes();
          } catch (IOException e) {
            firstBytes.completeExceptionally(e);
          }
        });
    responder.setDaemon(true);
    responder.start();
    return firstBytes;
  }

  private static byte[] response(byte[] message) throws IOException {
    ByteArrayOutputStream response = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(response);
    out.writeBytes("HTTP/1.1 200 OK\r\ncontent-type: application/grpc-web+proto\r\n");
    out.writeBytes("content-length: " + (10 + message.length + STATUS.length) + "\r\n\r\n");
    out.writeByte(0);
    out.writeInt(message.length);
    out.write(message);
    out.writeByte(0x80);
    out.writeInt(STATUS.length);
    out.write(STATUS);
    return response.toByteArray();
  }
}
