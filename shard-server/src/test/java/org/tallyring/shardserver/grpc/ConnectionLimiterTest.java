package org.tallyring.shardserver.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ConnectionLimiterTest {

  private final ConnectionLimiter connections = new ConnectionLimiter(2);
  private Server server;

  @BeforeEach
  void start() throws IOException {
    server =
        connections
            .of(
                NettyServerBuilder.forAddress(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    InsecureServerCredentials.create()))
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort());
    socket.setSoTimeout(30_000);
    return socket;
  }

  @Test
  void closesOnlyTheConnectionOverTheLimit() throws IOException {
    try (Socket first = connect();
        Socket second = connect();
        Socket third = connect()) {
      assertThat(third.getInputStream().read()).as("the end of the connection").isEqualTo(-1);
      assertThat(first.getInputStream().read()).as("what HTTP/2 begins with").isNotEqualTo(-1);
      assertThat(second.getInputStream().read()).isNotEqualTo(-1);
      assertThat(connections.open()).isEqualTo(2);

      second.close();
      await().until(() -> connections.open() == 1);
      try (Socket fourth = connect()) {
        assertThat(fourth.getInputStream().read()).isNotEqualTo(-1);
      }
    }
    await().until(() -> connections.open() == 0);
  }
}
