package org.tallyring.shardserver.coordination.curator;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.zookeeper.BoundExponentialBackoffRetryPolicy;
import org.apache.bookkeeper.zookeeper.ZooKeeperWatcherBase;
import org.apache.curator.test.TestingServer;
import org.apache.zookeeper.FailoverZooKeeperClient;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.shardserver.coordination.LocalZooKeeper;
import org.tallyring.shardserver.coordination.SilencedLink;
import org.tallyring.shardserver.coordination.curator.ServerProbe.Status;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.shardserver.journal.transport.ResilientMetadataDriver;
import org.tallyring.testkit.Tier;

/** Reaches one ZooKeeper server through two links, which stand for two servers of an ensemble. */
@Tag(Tier.EXTENDED)
@SuppressWarnings("try")
final class ServerSelectorTest {

  /** ZooKeeper's own timeouts are fractions of this, and outlast the test. */
  private static final int SESSION_MILLIS = 600_000;

  enum Client {
    COORDINATION,
    JOURNAL,
    JOURNAL_AFTER_EXPIRY
  }

  @ParameterizedTest
  @EnumSource
  void aSessionLeavesASilentServer(Client client, @TempDir Path directory) throws Exception {
    Semaphore connections = new Semaphore(0);
    Watcher watcher =
        event -> connections.release(event.getState() == KeeperState.SyncConnected ? 1 : 0);
    try (TestingServer server = LocalZooKeeper.start(directory, SESSION_MILLIS / 10);
        SilencedLink first = new SilencedLink(server.getPort());
        SilencedLink second = new SilencedLink(server.getPort())) {
      String servers = "127.0.0.1:%d,127.0.0.1:%d".formatted(first.port(), second.port());
      second.cut();
      ZooKeeper session =
          client == Client.COORDINATION
              ? ServerSelector.connect(servers, SESSION_MILLIS, watcher, new ZKClientConfig())
              : journalSession(servers, watcher);
      try {
        if (client == Client.COORDINATION) {
          assertThat(connections.tryAcquire(1, MINUTES)).isTrue();
        } else if (client == Client.JOURNAL_AFTER_EXPIRY) {
          session.getTestable().injectSessionExpiration();
          assertThat(connections.tryAcquire(1, MINUTES)).isTrue();
        }
        assertThat(session.exists("/", false)).isNotNull();
        long id = session.getSessionId();

        second.heal();
        first.cut();

        assertThat(connections.tryAcquire(1, MINUTES)).isTrue();
        assertThat(session.exists("/", false)).isNotNull();
        assertThat(session.getSessionId()).isEqualTo(id);
      } finally {
        first.heal();
        second.heal();
        session.close();
      }
    }
  }

  /** Runs in another JVM, because a JVM reads the name of its hosts file only once. */
  @Test
  void everyAddressOfANameIsTried(@TempDir Path directory) throws Exception {
    Path hosts = directory.resolve("hosts");
    Files.writeString(hosts, "127.0.0.2 ensemble\n127.0.0.1 ensemble localhost\n");
    Path output = directory.resolve("output");
    try (TestingServer server = LocalZooKeeper.start(directory);
        // Unlike the server, it listens only on 127.0.0.1.
        SilencedLink link = new SilencedLink(server.getPort())) {
      Process client =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-Djdk.net.hosts.file=" + hosts,
                  "-cp",
                  System.getProperty("java.class.path"),
                  Sessions.class.getName(),
                  "ensemble:" + link.port())
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      try {
        assertThat(client.waitFor(1, MINUTES)).as("both sessions have connected").isTrue();
        assertThat(client.exitValue()).as(Files.readString(output)).isZero();
      } finally {
        client.destroyForcibly();
      }
    }
  }

  /** Exits when a session of each kind has connected to the servers in its argument. */
  static final class Sessions {

    private Sessions() {}

    static void main(String[] args) throws Exception {
      ZooKeeper coordination =
          ServerSelector.connect(args[0], SESSION_MILLIS, event -> {}, new ZKClientConfig());
      ZooKeeper journal =
          new FailoverZooKeeperClient(
              args[0],
              new ZooKeeperWatcherBase(SESSION_MILLIS, false),
              new BoundExponentialBackoffRetryPolicy(0, 0, 0));
      await().forever().until(() -> coordination.getSessionId() != 0);
      await().forever().until(() -> journal.getSessionId() != 0);
      System.exit(0);
    }
  }

  @Test
  void aLongOutageLeaksNoSessions(@TempDir Path directory) throws Exception {
    Semaphore attempts = new Semaphore(0);
    ZooKeeperWatcherBase watcher =
        new ZooKeeperWatcherBase(1_000, false) {
          @Override
          public void waitForConnection() throws KeeperException, InterruptedException {
            attempts.release();
            super.waitForConnection();
          }
        };
    try (TestingServer server = LocalZooKeeper.start(directory)) {
      server.stop();
      ZooKeeper session =
          new FailoverZooKeeperClient(
              server.getConnectString(), watcher, new BoundExponentialBackoffRetryPolicy(0, 0, 0));
      try {
        session.getTestable().injectSessionExpiration();
        assertThat(attempts.tryAcquire(3, 1, MINUTES)).isTrue();

        server.restart();

        await().until(() -> session.getState().isConnected());
        String sender = ".*SendThread\\(.*:" + server.getPort() + "\\)";
        await()
            .untilAsserted(() ->
                assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> thread.getName().matches(sender))
                    .hasSize(1));
      } finally {
        session.close();
      }
    }
  }

  @Test
  void aSessionPrefersTheFollowerInItsProcess(@TempDir Path directory) throws Exception {
    // The registration outlives the test, so it has a name that no other test uses.
    String name = "local-voter";
    AtomicReference<Status> status = new AtomicReference<>(Status.FOLLOWING);
    try (TestingServer server = LocalZooKeeper.start(directory);
        SilencedLink local = new SilencedLink(server.getPort())) {
      local.cut();
      ServerProbe.addLocal(name, local.port(), status::get);
      byte[] loopback = InetAddress.getLoopbackAddress().getAddress();
      ServerSelector selector =
          new ServerSelector(
              new StaticHostProvider(
                  List.of(
                      InetSocketAddress.createUnresolved("remote-voter", server.getPort()),
                      InetSocketAddress.createUnresolved(name, local.port())),
                  host -> new InetAddress[] {InetAddress.getByAddress(host, loopback)}));

      // It needs no probe, which the cut link would drop.
      assertThat(selector.next(0).getPort()).isEqualTo(local.port());

      status.set(Status.UNAVAILABLE);
      assertThat(selector.next(0).getPort()).isEqualTo(server.getPort());
    } finally {
      status.set(Status.UNAVAILABLE);
    }
  }

  @Test
  void theClientsSleepBeforeAReconnectConsumesTheInterrupt(@TempDir Path directory)
      throws Exception {
    try (TestingServer server = LocalZooKeeper.start(directory, SESSION_MILLIS / 10)) {
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort());
      InterruptRecorder recorder =
          new InterruptRecorder(
              new ServerSelector(new StaticHostProvider(List.of(address, address))),
              new CopyOnWriteArrayList<>());
      try (ZooKeeper session =
          new ZooKeeper(server.getConnectString(), SESSION_MILLIS, event -> {}, false, recorder)) {
        await().until(() -> recorder.steps().contains("connected"));
        recorder.steps().clear();

        session.getTestable().closeSocket();
        session.exists("/", false, (code, path, context, stat) -> {}, null);

        await().until(() -> recorder.steps().size() >= 2);
        assertThat(recorder.steps()).containsExactly("selected, interrupted", "connected");
      }
    }
  }

  /** Records whether the client's thread is interrupted after each step of a connection. */
  private record InterruptRecorder(HostProvider selector, List<String> steps)
      implements HostProvider {

    private void add(String step) {
      steps.add(Thread.currentThread().isInterrupted() ? step + ", interrupted" : step);
    }

    @Override
    public InetSocketAddress next(long spinDelay) {
      InetSocketAddress next = selector.next(spinDelay);
      add("selected");
      return next;
    }

    @Override
    public void onConnected() {
      selector.onConnected();
      add("connected");
    }

    @Override
    public int size() {
      return selector.size();
    }

    @Override
    public boolean updateServerList(
        Collection<InetSocketAddress> addresses, InetSocketAddress current) {
      return selector.updateServerList(addresses, current);
    }
  }

  /** Returns a connected session. */
  private static ZooKeeper journalSession(String servers, Watcher watcher) throws Exception {
    ClientConfiguration configuration = new ClientConfiguration();
    configuration
        .setMetadataServiceUri(BookKeeperClient.metadataUri(servers))
        .setZkTimeout(SESSION_MILLIS);
    ResilientMetadataDriver driver = new ResilientMetadataDriver();
    driver.initialize(
        configuration,
        Executors.newScheduledThreadPool(0),
        NullStatsLogger.INSTANCE,
        Optional.empty());
    driver.getZk().register(watcher);
    return driver.getZk();
  }
}
