package org.tallyring.node.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalZooKeeperTest {

  /** Longer than the test takes. */
  private static final int SESSION_MILLIS = 60_000;

  @Test
  void endSessionsReleasesTheLocksOfAKilledProcess(@TempDir Path data) throws Exception {
    ZooKeeper killed;
    try (LocalZooKeeper server = start(data)) {
      killed = connect(server);
      killed.create("/lock", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    }
    try (LocalZooKeeper next = start(data)) {
      next.endSessions();
      try (ZooKeeper client = connect(next)) {
        assertThat(client.exists("/lock", false)).isNull();
      }
    }
    killed.close();
  }

  @Test
  void reportsThatItCannotWriteItsLog(@TempDir Path data) throws Exception {
    try (LocalZooKeeper server = start(data)) {
      // A deleted directory would not do, because a purge of old files creates it again.
      Files.createDirectory(data.resolve("version-2/log.1"));

      // A new session is the first transaction.
      ZooKeeper client = connect(server);
      try {
        await().until(() -> server.failure().isCompletedExceptionally());
      } finally {
        client.getTestable().injectSessionExpiration();
        client.close();
      }
    }
  }

  private static LocalZooKeeper start(Path data) throws IOException {
    return LocalZooKeeper.start(data, "127.0.0.1", 0, 2_000);
  }

  private static ZooKeeper connect(LocalZooKeeper server) throws IOException {
    return new ZooKeeper("127.0.0.1:" + server.port(), SESSION_MILLIS, event -> {});
  }
}
