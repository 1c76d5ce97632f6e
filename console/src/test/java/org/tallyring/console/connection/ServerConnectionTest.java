package org.tallyring.console.connection;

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
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.DeleteNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.GetNamespaceResponse;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Tests which calls need no channel. The command tests cover the fallback to a channel. */
final class ServerConnectionTest {

  private static final byte[] STATUS = "grpc-status: 0\r\n".getBytes(ISO_8859_1);

  /** What it says first on a connection. */
  private static final String CHANNEL = "PRI * HTTP/2.0";

  private final ServerSocket server;
  private final ServerConnection connection;

  ServerConnectionTest() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    connection =
        ServerConnection.to(
            new HostPort("127.0.0.1", server.getLocalPort()),
            Timeouts.of(Duration.ofSeconds(30)),
            Login.NONE);
  }

  @AfterEach
  void close() throws IOException {
    connection.close();
    server.close();
  }

  @Test
  void aQuestionNeedsNone() {
    GetNamespaceResponse answer =
        GetNamespaceResponse.newBuilder()
            .setNamespace(NamespaceDefinition.newBuilder().setName("shop"))
            .build();
    CompletableFuture<String> begun = answering(answer.toByteArray());

    assertThat(
            connection.<GetNamespaceResponse>admin(
                stub -> stub.getNamespace(GetNamespaceRequest.getDefaultInstance())))
        .isEqualTo(answer);
    assertThat(begun.join()).startsWith("POST /");
  }

  @Test
  void whatChangesSomethingNeedsOne() {
    CompletableFuture<String> begun = answering(new byte[0]);

    assertThatThrownBy(
            () ->
                connection.admin(
                    stub -> stub.deleteNamespace(DeleteNamespaceRequest.getDefaultInstance())))
        .isInstanceOf(CliException.class);
    assertThat(begun.join()).isEqualTo(CHANNEL);
  }

  /** Takes one connection and answers on it in the way of questions; how it began. */
  private CompletableFuture<String> answering(byte[] message) {
    CompletableFuture<String> begun = new CompletableFuture<>();
    Thread answering =
        new Thread(
            () -> {
              try (Socket caller = server.accept()) {
                // Who comes again finds nobody.
                server.close();
                begun.complete(
                    new String(caller.getInputStream().readNBytes(CHANNEL.length()), ISO_8859_1));
                caller.getOutputStream().write(answer(message));
                // Until the other side has read it.
                caller.getInputStream().readAllBytes();
              } catch (IOException e) {
                begun.completeExceptionally(e);
              }
            });
    answering.setDaemon(true);
    answering.start();
    return begun;
  }

  private static byte[] answer(byte[] message) throws IOException {
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(answer);
    out.writeBytes("HTTP/1.1 200 OK\r\ncontent-type: application/grpc-web+proto\r\n");
    out.writeBytes("content-length: " + (10 + message.length + STATUS.length) + "\r\n\r\n");
    out.writeByte(0);
    out.writeInt(message.length);
    out.write(message);
    out.writeByte(0x80);
    out.writeInt(STATUS.length);
    out.write(STATUS);
    return answer.toByteArray();
  }
}
