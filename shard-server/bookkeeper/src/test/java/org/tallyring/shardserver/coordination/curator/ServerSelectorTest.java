package org.tallyring.shardserver.coordination.curator;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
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
import org.apache.zookeeper.client.ZKClientConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.tallyring.shardserver.coordination.LocalZooKeeper;
import org.tallyring.shardserver.coordination.SilencedLink;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.shardserver.journal.transport.ResilientMetadataDriver;
import org.tallyring.testkit.Tier;

/** Reaches one ZooKeeper server through two links, which stand for two servers of an ensemble. */
@Tag(Tier.EXTENDED)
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
            .untilAsserted(
                () ->
                    assertThat(Thread.getAllStackTraces().keySet())
                        .filteredOn(thread -> thread.getName().matches(sender))
                        .hasSize(1));
      } finally {
        session.close();
      }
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
