package org.tallyring.test.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClusterPortTest {

  @Test
  void closesAConnectionThatIsAcceptedDuringClose() throws Exception {
    CompletableFuture<Socket> accepted = new CompletableFuture<>();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    ServerSocket listener =
        new ServerSocket(0, 1, InetAddress.getLoopbackAddress()) {
          @Override
          public Socket accept() throws IOException {
            accepted.complete(super.accept());
            released.join();
            return accepted.join();
          }
        };
    ClusterPort port = new ClusterPort(listener, 0, () -> 0);
    try (Socket client = new Socket(listener.getInetAddress(), listener.getLocalPort());
        Socket connection = accepted.get()) {
      Thread closing = new Thread(port::close);
      closing.start();
      await().until(() -> !closing.isAlive() || closing.getState() == Thread.State.WAITING);
      released.complete(true);
      closing.join();

      assertThat(connection.isClosed()).isTrue();
      assertThat(client.getInputStream().read()).isEqualTo(-1);
    }
  }
}
