package org.tallyring.shardserver.coordination.curator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.coordination.CoordinationFixture.until;

import com.google.common.net.HostAndPort;
import java.nio.file.Path;
import java.util.List;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.CoordinationFixture;
import org.tallyring.shardserver.coordination.ReplaceableZooKeeper;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.SilencedLink;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.testkit.Tier;

/** Tests a running shard whose ZooKeeper restarts with different data. */
@Tag(Tier.EXTENDED)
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

  @Test
  void aReconnectedShardNeverSeesNewOwnersWithItsOldAssignment() throws Exception {
    try (ReplaceableZooKeeper zooKeeper = new ReplaceableZooKeeper(directory);
        CuratorCoordination peer = connect(zooKeeper);
        SilencedLink link =
            new SilencedLink(HostAndPort.fromString(zooKeeper.connectString()).getPort());
        CuratorCoordination shard =
            CuratorCoordination.connect(
                new CoordinationSettings(
                    "127.0.0.1:" + link.port(), PATHS.clusterName(), 4_000, 2))) {
      List<ClusterView> views = CoordinationFixture.viewsOf(shard);
      for (int round = 0; round < 10; round++) {
        String owner = "owner-" + round;
        link.cut();

        get(
            peer.assignment()
                .compareAndSet(
                    get(peer.assignment().read()).version(),
                    AssignmentTarget.newBuilder().addOwners(owner).build()));
        link.heal();
        // Events of the range arrive at once, while the watches are still reloading.
        RangeRecord record = RangeRecord.newBuilder().setOwner(owner).build();
        int version = get(peer.ranges().read(0)).version();
        while (!shard.watch().view().assigned(0).equals(owner)) {
          version = get(peer.ranges().compareAndSet(0, version, record)).version();
        }
      }

      assertThat(views)
          .allMatch(view -> view.assigned(0).compareTo(view.ranges().get(0).getOwner()) >= 0);
    }
  }
}
