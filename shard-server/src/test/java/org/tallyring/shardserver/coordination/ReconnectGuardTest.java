package org.tallyring.shardserver.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.coordination.CoordinationFixture.until;

import java.nio.file.Path;
import java.util.List;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Tests a running shard whose ZooKeeper restarts with different data. */
final class ReconnectGuardTest {

  private static final Paths PATHS = new Paths("test");

  @TempDir Path directory;

  private static CuratorCoordination connect(ReplaceableZooKeeper zooKeeper) {
    return CuratorCoordination.connect(
        new CoordinationSettings(zooKeeper.connectString(), PATHS.clusterName(), 4_000, 2));
  }

  private static void createShop(CuratorCoordination shard) {
    NamespaceDefinition shop = NamespaceDefinition.newBuilder().setName("shop").build();
    get(shard.namespaces().compareAndSet(Versioned.ABSENT, shop));
    until(() -> shard.watch().view().namespaces().containsKey("shop"));
  }

  @ParameterizedTest
  @CsvSource({
    "empty,   has no cluster test",
    "foreign, has another cluster named test",
    "older,   has an older copy of cluster test"
  })
  void otherDataIsRejectedAndDeletesNoNamespace(String data, String reason) throws Exception {
    try (ReplaceableZooKeeper zooKeeper = new ReplaceableZooKeeper(directory)) {
      connect(zooKeeper).close();
      zooKeeper.copyTo("foreign");
      zooKeeper.restartOn("own");
      try (CuratorCoordination shard = connect(zooKeeper)) {
        zooKeeper.copyTo("older");
        createShop(shard);
        List<ClusterView> views = CoordinationFixture.viewsOf(shard);

        zooKeeper.restartOn(data);

        until(() -> shard.failure().isDone() || views.size() > 1);
        assertThat(views).allMatch(view -> view.namespaces().containsKey("shop"));
        assertThatThrownBy(() -> get(shard.failure()))
            .hasMessageContainingAll(reason, "newest copy");
        assertThat(shard.sessionState()).isNotEqualTo(SessionState.CONNECTED);
      }
    }
  }

  @Test
  void theSameDataIsAcceptedAndViewsResume() throws Exception {
    try (ReplaceableZooKeeper zooKeeper = new ReplaceableZooKeeper(directory);
        CuratorCoordination shard = connect(zooKeeper)) {
      List<SessionState> states = CoordinationFixture.statesOf(shard);

      zooKeeper.restartOn("newest");

      until(() -> states.contains(SessionState.CONNECTED));
      createShop(shard);
      assertThat(shard.failure()).isNotDone();
    }
  }

  @Test
  void aDeletedNodeIsNotMistakenForOlderData() throws Exception {
    try (ReplaceableZooKeeper zooKeeper = new ReplaceableZooKeeper(directory);
        CuratorCoordination shard = connect(zooKeeper)) {
      createShop(shard);
      String path = PATHS.namespace("shop");
      Stat shop = shard.client().checkExists().forPath(path);
      ClusterFingerprint fingerprint =
          new ClusterFingerprint(PATHS, shard.client().checkExists().forPath(PATHS.config()));
      fingerprint.observe(new ChildData(path, shop, new byte[0]));

      shard.client().delete().forPath(path);

      assertThat(fingerprint.mismatch(shard.client().getZookeeperClient().getZooKeeper()))
          .isEmpty();
    }
  }
}
