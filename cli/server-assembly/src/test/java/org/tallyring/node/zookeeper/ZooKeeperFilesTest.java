package org.tallyring.node.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the purge of the files that ZooKeeper writes at each start. */
final class ZooKeeperFilesTest {

  @Test
  void purgesOldSnapshotsAndLogsWithoutLosingData(@TempDir Path data) throws Exception {
    for (int start = 0; start < 5; start++) {
      write(data, "/start-" + start);
    }
    // Each start also purges, but the server may have stopped before that ran.
    new ZooKeeperFiles(data).deleteOld();

    assertThat(names(data, "snapshot.")).hasSize(3);
    assertThat(names(data, "log.")).isNotEmpty().hasSizeLessThan(5);
    try (LocalZooKeeper server = LocalZooKeeper.start(data, "127.0.0.1", 0, 2_000);
        ZooKeeper client = connect(server)) {
      assertThat(client.getChildren("/", false))
          .contains("start-0", "start-1", "start-2", "start-3", "start-4");
    }
  }

  private static void write(Path data, String node) throws Exception {
    try (LocalZooKeeper server = LocalZooKeeper.start(data, "127.0.0.1", 0, 2_000);
        ZooKeeper client = connect(server)) {
      client.create(node, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }
  }

  private static ZooKeeper connect(LocalZooKeeper server) throws IOException {
    return new ZooKeeper("127.0.0.1:" + server.port(), 10_000, event -> {});
  }

  private static List<String> names(Path data, String prefix) throws IOException {
    try (var files = Files.list(data.resolve("version-2"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith(prefix))
          .toList();
    }
  }
}
