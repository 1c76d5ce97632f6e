package org.tallyring.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.node.DirectoryLock;

final class StartFailureTest {

  private static final String HOST = "127.0.0.1";

  @TempDir Path directory;

  @Test
  void namesThePortInUseAndItsSetting() throws IOException {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getByName(HOST))) {
      int port = other.getLocalPort();
      IOException failure = new IOException("bind(..) failed: Address already in use");

      assertThat(
              StartFailure.reason(
                  new IllegalStateException(failure),
                  List.of(
                      new ListeningPort("shard.port", HOST, 0),
                      new ListeningPort("metrics.port", HOST, port))))
          .startsWith("metrics.port: " + HOST + ":" + port + ": Address already in use (expected:");
    }
  }

  @Test
  void namesAnUnusableDirectoryAndTheCause() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    Throwable failure =
        catchThrowable(() -> DirectoryLock.take("zookeeper.data-dir", file, "lock"));

    assertThat(StartFailure.reason(failure, List.of()))
        .isEqualTo(file + ": is a file (expected: a directory)");
  }

  @Test
  void directoryLockIsExclusive() throws IOException {
    Path dataDir = directory.resolve("folder");
    try (DirectoryLock first = DirectoryLock.take("zookeeper.data-dir", dataDir, "lock")) {
      assertThatThrownBy(() -> DirectoryLock.take("zookeeper.data-dir", dataDir, "lock"))
          .hasMessageStartingWith("zookeeper.data-dir: " + dataDir + " is in use");
      assertThat(first).isNotNull();
    }
    DirectoryLock.take("zookeeper.data-dir", dataDir, "lock").close();
  }
}
