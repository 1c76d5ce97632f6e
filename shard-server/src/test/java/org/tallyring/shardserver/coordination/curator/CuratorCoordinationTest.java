package org.tallyring.shardserver.coordination.curator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.curator.RetryPolicy;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.AssignmentTarget;
import org.tallyring.proto.internal.v1.ClusterConfig;
import org.tallyring.proto.internal.v1.Member;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.Coordination;
import org.tallyring.shardserver.coordination.CoordinationContractTest;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.LocalZooKeeper;
import org.tallyring.shardserver.coordination.SessionState;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.testkit.Tier;

/** Runs the contract against a real ZooKeeper, and adds ZooKeeper-specific tests. */
@Tag(Tier.EXTENDED)
final class CuratorCoordinationTest extends CoordinationContractTest {

  /** Longer than the pauses of a busy machine; no test waits for it. */
  private static final int SESSION_TIMEOUT_MILLIS = 10_000;

  /** The property for how often the server deletes empty containers, in milliseconds. */
  private static final String CONTAINER_CHECK = "znode.container.checkIntervalMs";

  private static final Member OUTDATED =
      Member.newBuilder().setId("old").setStorageFormat(6).build();

  @TempDir static Path directory;

  private static TestingServer server;

  @BeforeAll
  static void start() throws Exception {
    System.setProperty(CONTAINER_CHECK, "100");
    server = LocalZooKeeper.start(directory);
  }

  @AfterAll
  static void stop() throws Exception {
    server.close();
    System.clearProperty(CONTAINER_CHECK);
  }

  @Override
  public Coordination connectTo(String clusterName, int rangeCount) {
    return CuratorCoordination.connect(
        new CoordinationSettings(
            server.getConnectString(), clusterName, SESSION_TIMEOUT_MILLIS, rangeCount));
  }

  @Override
  public void create(String clusterName, ClusterConfig config) throws Exception {
    try (CuratorFramework client =
        CuratorFrameworkFactory.newClient(server.getConnectString(), new RetryOneTime(100))) {
      client.start();
      client
          .create()
          .creatingParentsIfNeeded()
          .forPath(new Paths(clusterName).config(), config.toByteArray());
    }
  }

  /** Expires the session on the server, by closing a second connection that shares it. */
  @Override
  public void endSession(Coordination coordination) throws Exception {
    ZooKeeper mine = zooKeeper(coordination);
    CountDownLatch connected = new CountDownLatch(1);
    try (ZooKeeper second =
        new ZooKeeper(
            server.getConnectString(),
            SESSION_TIMEOUT_MILLIS,
            event -> connected.countDown(),
            mine.getSessionId(),
            mine.getSessionPasswd())) {
      assertThat(connected.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(second.getSessionId()).isEqualTo(mine.getSessionId());
    }
  }

  private static CuratorFramework client(Coordination coordination) {
    return ((CuratorCoordination) coordination).client();
  }

  private static ZooKeeper zooKeeper(Coordination coordination) throws Exception {
    return client(coordination).getZookeeperClient().getZooKeeper();
  }

  /** ZooKeeper deletes empty container nodes, so the parents must not be containers. */
  @Test
  void parentNodesArePersistent() throws Exception {
    Coordination shard = connect();
    Coordination observer = connect();
    shard.membership().join(member("shard-1", 1));
    until(new Candidate("shard-1", shard)::leads);
    shard.close();
    until(() -> members(observer).isEmpty() && observer.watch().view().controller().isEmpty());
    // Wait for two container checks, because the first may have started earlier.
    for (int round = 0; round < 2; round++) {
      String container = "/container-" + round;
      client(observer).create().withMode(CreateMode.CONTAINER).forPath(container);
      client(observer).create().forPath(container + "/child");
      client(observer).delete().forPath(container + "/child");
      until(() -> client(observer).checkExists().forPath(container) == null);
    }

    for (String parent : new Paths(cluster).parents()) {
      assertThat(client(observer).checkExists().forPath(parent)).as(parent).isNotNull();
    }
  }

  private CuratorCoordination connectAs(@Nullable String login) {
    return CuratorCoordination.connect(
        new CoordinationSettings(
            server.getConnectString(), cluster, SESSION_TIMEOUT_MILLIS, RANGES, login));
  }

  private static void join(Coordination shard, String id, long incarnation) {
    shard.membership().join(shard.membership().withLoginFingerprint(member(id, incarnation)));
  }

  private static boolean isOpen(CuratorFramework client, String path) throws Exception {
    return client.getACL().forPath(path).equals(Ids.OPEN_ACL_UNSAFE);
  }

  @Test
  void restrictsTheAclOnceAllShardsAuthenticate() throws Exception {
    String config = new Paths(cluster).config();
    try (CuratorCoordination before = connectAs(null);
        CuratorCoordination first = connectAs("shards:secret");
        CuratorCoordination second = connectAs("shards:secret")) {
      before.client().create().orSetData().forPath("/ledgers");
      join(before, "shard-1", 1);
      join(first, "shard-2", 2);
      until(() -> members(before).size() == 2 && members(first).size() == 2);
      assertThat(isOpen(before.client(), config)).as("as long as one does not log in").isTrue();

      before.membership().leave();
      join(second, "shard-1", 3);
      List<String> nodes = new ArrayList<>(new Paths(cluster).parents());
      nodes.addAll(List.of(config, new Paths(cluster).member("shard-2")));
      for (String node : nodes) {
        until(() -> !isOpen(first.client(), node));
      }
      first
          .namespaces()
          .compareAndSet(
              Versioned.ABSENT, NamespaceDefinition.newBuilder().setName("later").build())
          .join();
      assertThat(isOpen(first.client(), new Paths(cluster).namespace("later")))
          .as("a node that is created afterwards")
          .isFalse();
      assertThatThrownBy(() -> before.client().getData().forPath(config))
          .isInstanceOf(KeeperException.NoAuthException.class);
      assertThat(isOpen(before.client(), "/ledgers")).as("what is BookKeeper's").isTrue();
      second.membership().leave();
      until(() -> members(first).equals(Set.of("shard-2")));

      for (String wrong : new String[] {null, "shards:guessed"}) {
        assertThatThrownBy(() -> connectAs(wrong))
            .isInstanceOf(CoordinationException.class)
            .hasMessageStartingWith("ZooKeeper denied access: zookeeper.login is ");
      }
      try (CuratorCoordination third = connectAs("shards:secret")) {
        join(third, "shard-3", 4);
        until(new Candidate("shard-3", third)::leads);
      }
    }
  }

  /** The server can still hold the node of a session that the process has lost already. */
  @Test
  void theNodeOfAFormerSessionIsReplacedWithoutAGap() throws Exception {
    Coordination shard = connect();
    Coordination former = connect();
    Coordination observer = connect();
    shard.membership().join(member("shard-1", 1));
    // A process with the same id and incarnation simulates the shard's own previous session.
    former.membership().join(member("shard-1", 1));
    until(() -> members(observer).contains("shard-1"));
    List<ClusterView> views = viewsOf(observer);
    long ended = zooKeeper(shard).getSessionId();
    endSession(shard);
    until(() -> zooKeeper(shard).getSessionId() != ended);
    until(() -> owner(observer, "shard-1") == zooKeeper(shard).getSessionId());

    former.close();
    observer.membership().join(member("shard-2", 2));
    until(() -> members(observer).contains("shard-2"));
    assertThat(shard.sessionState()).isEqualTo(SessionState.CONNECTED);
    assertThat(views).allMatch(view -> view.members().containsKey("shard-1"));
  }

  /** The session that owns a member's node; 0 if the node does not exist. */
  private long owner(Coordination coordination, String id) throws Exception {
    Stat stat = client(coordination).checkExists().forPath(new Paths(cluster).member(id));
    return stat == null ? 0 : stat.getEphemeralOwner();
  }

  /** A process that read a member's node must not be able to modify the node that replaced it. */
  @Test
  void aMemberNodesVersionIncreasesAcrossReplacements() throws Exception {
    List<Integer> versions = new ArrayList<>();
    Coordination observer = connect();
    for (int process = 1; process <= 3; process++) {
      connect().membership().join(member("shard-1", process));
      versions.add(
          client(observer)
              .checkExists()
              .forPath(new Paths(cluster).member("shard-1"))
              .getVersion());
    }

    assertThat(versions).containsExactly(0, 1, 2);
  }

  @Test
  void aNodeRecreatedBetweenReadAndWriteCausesAConflict() throws Exception {
    Coordination other = connect();
    Versioned<NamespaceDefinition> former =
        get(other.namespaces().compareAndSet(Versioned.ABSENT, shop(1)));
    ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    try (ProtoNodes nodes = new ProtoNodes(client(other), new TreeAccess(null), thread)) {
      String path = new Paths(cluster).namespace("shop");
      AtomicBoolean checked = new AtomicBoolean();
      CompletableFuture<Versioned<NamespaceDefinition>> change =
          new ProtoNode<>(nodes, path, NamespaceDefinition.getDefaultInstance())
              .compareAndSet(
                  former.version(),
                  stored -> {
                    boolean isFormer = stored.getUid() == 1;
                    if (!checked.getAndSet(true)) {
                      get(other.namespaces().delete(former));
                      get(other.namespaces().compareAndSet(Versioned.ABSENT, shop(2)));
                    }
                    return isFormer;
                  },
                  shop(1));

      assertThatThrownBy(() -> get(change)).isInstanceOf(ConflictException.class);
      assertThat(get(other.namespaces().read("shop"))).isEqualTo(new Versioned<>(0, shop(2)));
    } finally {
      thread.shutdown();
    }
  }

  private static NamespaceDefinition shop(long uid) {
    return NamespaceDefinition.newBuilder().setName("shop").setUid(uid).build();
  }

  @Test
  void aBriefDisconnectKeepsTheMembershipAndRestoresLeadership() throws Exception {
    Candidate candidate = candidate("shard-1");
    Coordination shard = candidate.coordination;
    shard.membership().join(member("shard-1", 1));
    until(candidate::leads);
    Coordination observer = connect();
    until(() -> members(observer).contains("shard-1"));
    List<ClusterView> views = viewsOf(observer);
    List<SessionState> states = statesOf(shard);
    zooKeeper(shard).getTestable().closeSocket();
    until(() -> states.contains(SessionState.CONNECTED));

    until(() -> candidate.notifications.size() == 3 && candidate.leads());
    assertThat(states).containsExactly(SessionState.SUSPENDED, SessionState.CONNECTED);
    assertThat(views).allMatch(view -> view.members().containsKey("shard-1"));
    assertThat(candidate.notifications).containsExactly(true, false, true);
  }

  @Test
  void sessionsAndDataSurviveAServerRestart() throws Exception {
    Candidate candidate = candidate("shard-1");
    Coordination shard = candidate.coordination;
    Coordination observer = connect();
    shard.membership().join(member("shard-1", 1));
    until(candidate::leads);
    until(() -> members(observer).contains("shard-1"));
    get(shard.assignment().compareAndSet(-1, AssignmentTarget.getDefaultInstance()));
    List<ClusterView> views = viewsOf(observer);
    List<SessionState> states = statesOf(shard);
    server.stop();
    until(() -> shard.sessionState() == SessionState.SUSPENDED && !candidate.leads());
    CompletableFuture<Versioned<RangeRecord>> write =
        shard.ranges().compareAndSet(1, -1, RangeRecord.getDefaultInstance());
    server.restart();

    until(() -> shard.sessionState() == SessionState.CONNECTED);
    until(candidate::leads);
    until(write::isDone);
    assertThat(states).doesNotContain(SessionState.LOST);
    if (!write.isCompletedExceptionally()) {
      assertThat(get(shard.ranges().read(1))).isEqualTo(write.join());
    }
    get(shard.assignment().compareAndSet(0, AssignmentTarget.getDefaultInstance()));
    until(() -> observer.watch().view().assignment().version() == 1);
    assertThat(views).allMatch(view -> view.members().containsKey("shard-1"));
  }

  @Test
  void joiningOutlastsAnOutageOfZooKeeper() throws Exception {
    Coordination observer = connect();
    AtomicInteger failures = new AtomicInteger();
    RetryPolicy noRetry =
        (retries, elapsed, sleeper) -> {
          failures.incrementAndGet();
          return false;
        };
    try (CuratorFramework client =
            CuratorFrameworkFactory.newClient(
                server.getConnectString(), SESSION_TIMEOUT_MILLIS, 50, noRetry);
        CuratorMembership membership =
            new CuratorMembership(client, new Paths(cluster), new TreeAccess(null), () -> {})) {
      client.start();
      client.blockUntilConnected();
      server.stop();
      CompletableFuture<Void> joined =
          CompletableFuture.runAsync(() -> membership.join(member("shard-1", 1)));
      try {
        until(() -> failures.get() > 0);
      } finally {
        server.restart();
      }

      get(joined);
      until(() -> members(observer).contains("shard-1"));
    }
  }

  @Test
  void theViewKeepsTheLastValidValueOfACorruptNode() throws Exception {
    Coordination shard = connect();
    AssignmentTarget good = AssignmentTarget.newBuilder().setReason("good").build();
    get(shard.assignment().compareAndSet(-1, good));
    until(() -> shard.watch().view().assignment().version() == 0);
    client(shard).setData().forPath(new Paths(cluster).assignment(), new byte[] {-1});
    until(() -> shard.watch().view().assignment().version() == 1);

    assertThat(shard.watch().view().assignment().value()).isEqualTo(good);
    assertThatThrownBy(() -> get(shard.assignment().read()))
        .isInstanceOf(CoordinationException.class)
        .hasMessageContaining("cannot decode");
  }

  @Test
  void aStartingShardRejectsALiveOutdatedOneAndARunningShardDoesNot() {
    Coordination running = connect();
    connect().membership().join(OUTDATED);
    until(() -> members(running).contains("old"));
    CoordinationSettings shortTimeout =
        new CoordinationSettings(server.getConnectString(), cluster, 1_000, RANGES);

    assertThatThrownBy(() -> CuratorCoordination.connect(shortTimeout).close())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("[old]", "Stop all shards", "one release at a time");
    assertThat(running.sessionState()).isEqualTo(SessionState.CONNECTED);
  }

  @Test
  void aStartingShardWaitsForTheSessionOfAKilledOutdatedOne() throws Exception {
    Coordination killed = connect();
    killed.membership().join(OUTDATED);
    FutureTask<Coordination> connecting = new FutureTask<>(this::connect);
    Thread thread = new Thread(connecting);
    thread.start();
    until(() ->
        Stream.of(thread.getStackTrace())
            .anyMatch(frame -> frame.getClassName().equals(OutdatedShards.class.getName())));

    killed.close();

    assertThat(members(connecting.get(30, TimeUnit.SECONDS))).isEmpty();
  }
}
