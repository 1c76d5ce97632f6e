package org.tallyring.shardserver.coordination;

import java.nio.file.Path;
import org.apache.curator.test.TestingServer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.coordination.curator.CoordinationSettings;
import org.tallyring.shardserver.coordination.curator.CuratorCoordination;
import org.tallyring.testkit.Tier;

/** Runs the store contract against a real ZooKeeper. */
@Tag(Tier.EXTENDED)
final class CuratorStoreTest extends StoreContractTest {

  @TempDir static Path directory;

  private TestingServer server;

  @BeforeAll
  void start() throws Exception {
    server = LocalZooKeeper.start(directory);
  }

  @AfterAll
  void stop() throws Exception {
    closeAll();
    server.close();
  }

  @Override
  Coordination connectTo(String clusterName, int rangeCount) {
    return CuratorCoordination.connect(
        new CoordinationSettings(server.getConnectString(), clusterName, 10_000, rangeCount));
  }
}
