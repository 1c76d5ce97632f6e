package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.disk.DiskSpace.AUTOMATIC_RESERVE;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.append;

import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.ExpiringZooKeeper;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.journal.placement.BookieZone;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

/** Tests a bookie's startup, registration and single-machine mode. */
@Tag(Tier.EXTENDED)
final class JournalBookieTest {

  /** Where bookies are registered. */
  private static final String REGISTRATIONS = "/ledgers/available/";

  /** Where auto-recovery's auditor candidates are registered. */
  private static final String RECOVERY = "/ledgers/underreplication/auditorelection/";

  @TempDir Path directory;

  private final InMemoryRangeStore store = new InMemoryRangeStore();

  private RecordingReplay appendOnce(JournalSettings settings, String entry) {
    RecordingReplay replay = new RecordingReplay();
    try (BookKeeperJournals journals = BookKeeperJournals.connect(settings, store)) {
      RangeJournal journal = get(journals.open(1, "shard-1", replay, Runnable::run));
      append(journal, entry);
      assertThat(journal.health()).isEqualTo(new JournalHealth(JournalHealth.State.OK, 1));
    }
    return replay;
  }

  @Test
  void anEmbeddedBookieKeepsItsEntriesAcrossRestarts() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      BookieSettings bookie =
          BookieSettings.embedded(
              directory.resolve("one"), cluster.zooKeeper.getConnectString(), AUTOMATIC_RESERVE);
      JournalSettings settings = cluster.settings().withSingleMachine(true);
      try (JournalBookie running = JournalBookie.start(bookie)) {
        assertThat(appendOnce(settings, "first").state).isEmpty();
        assertThat(running.stopped()).isNotDone();

        assertThatThrownBy(() -> JournalBookie.start(bookie))
            .as("the same directory twice")
            .hasMessageContaining("another bookie in this process is using the directory");
      }
      try (JournalBookie running = JournalBookie.start(bookie)) {
        assertThat(running.id()).isEqualTo("local");
        assertThat(appendOnce(settings, "second").state).containsExactly("first");
      }
    }
  }

  @Test
  void unregisterToleratesAConcurrentExpiry() throws Exception {
    BookieId id = BookieId.parse("bookie-1");

    JournalBookie.unregister(registrationThatCannotBeRemoved(false), id);

    assertThatThrownBy(() -> JournalBookie.unregister(registrationThatCannotBeRemoved(true), id))
        .isInstanceOf(BookieException.MetadataStoreException.class);
  }

  @Test
  @SuppressWarnings("try") // ZooKeeper.close throws InterruptedException.
  void registrationOutlastsAPreviousSessionThatExpiresLate() throws Exception {
    ServerConfiguration conf = new ServerConfiguration();
    conf.setZkTimeout(1);
    AtomicInteger checks = new AtomicInteger();
    try (ExpiringZooKeeper zooKeeper = ExpiringZooKeeper.start(directory.resolve("zookeeper"))) {
      ZooKeeper session =
          new ZooKeeper(zooKeeper.connectString(), 10_000, event -> {}) {
            @Override
            public @Nullable Stat exists(String path, Watcher watcher) {
              Stat previous = new Stat();
              previous.setEphemeralOwner(-1);
              return checks.incrementAndGet() == 1 ? previous : null;
            }
          };
      try {
        assertThat(
                new BookieRegistration(conf, session, "127.0.0.1")
                    .checkRegNodeAndWaitExpired("/bookie-1"))
            .isFalse();
      } finally {
        session.close();
      }
    }
  }

  private static RegistrationManager registrationThatCannotBeRemoved(boolean registered) {
    return (RegistrationManager)
        Proxy.newProxyInstance(
            RegistrationManager.class.getClassLoader(),
            new Class<?>[] {RegistrationManager.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("isBookieRegistered")) {
                return registered;
              }
              throw new BookieException.MetadataStoreException(method.getName());
            });
  }

  @Test
  void theFirstBookiesCanStartConcurrently() throws Exception {
    int rounds = 3;
    for (int round = 0; round < rounds; round++) {
      Path own = Files.createDirectory(directory.resolve("round-" + round));
      try (LocalBookies cluster = new LocalBookies(own)) {
        CyclicBarrier together = new CyclicBarrier(4);
        List<CompletableFuture<JournalBookie>> starts =
            IntStream.rangeClosed(1, 4)
                .mapToObj(number ->
                    CompletableFuture.supplyAsync(
                        () -> {
                          await(together);
                          return cluster.startBookie("bookie-" + number);
                        },
                        task -> new Thread(task).start()))
                .toList();
        starts.forEach(CompletableFuture::join);
      }
    }
  }

  private static void await(CyclicBarrier barrier) {
    try {
      barrier.await();
    } catch (InterruptedException | BrokenBarrierException broken) {
      throw new IllegalStateException(broken);
    }
  }

  @Test
  void aBookieSurvivesZooKeeperSessionExpiry() throws Exception {
    try (ExpiringZooKeeper zooKeeper = ExpiringZooKeeper.start(directory.resolve("zookeeper"));
        JournalBookie bookie =
            JournalBookie.start(
                new BookieSettings(
                    "bookie-1",
                    directory.resolve("bookie-1"),
                    zooKeeper.connectString(),
                    Duration.ofSeconds(10),
                    Optional.of(new InetSocketAddress("127.0.0.1", 0)),
                    "127.0.0.1",
                    true,
                    true,
                    BookieZone.NONE,
                    AUTOMATIC_RESERVE,
                    ""))) {
      Awaitility.await().until(() -> zooKeeper.hasEphemeral(RECOVERY, Set.of()));
      Set<Long> expired = zooKeeper.expireAllSessions();

      Awaitility.await()
          .until(() ->
              zooKeeper.hasEphemeral(REGISTRATIONS, expired)
                  && zooKeeper.hasEphemeral(RECOVERY, expired));
      assertThat(bookie.stopped()).isNotDone();
    }
  }

  @Test
  void aSingleReplicaRequiresSingleMachineMode() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      cluster.startBookie("bookie-1");
      try (BookKeeperJournals journals = BookKeeperJournals.connect(cluster.settings(), store)) {
        assertThatThrownBy(
                () -> get(journals.open(1, "shard-1", new RecordingReplay(), Runnable::run)))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("1 of 1 bookies writable, but 2 are required");
      }
    }
  }

  @Test
  void aDirectoryBelongsToOneId() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      Path shared = directory.resolve("shared");
      String zooKeeper = cluster.zooKeeper.getConnectString();
      JournalBookie.start(BookieSettings.embedded(shared, zooKeeper, AUTOMATIC_RESERVE)).close();
      BookieSettings embedded = BookieSettings.embedded(shared, zooKeeper, AUTOMATIC_RESERVE);
      BookieSettings renamed =
          new BookieSettings(
              "other",
              shared,
              zooKeeper,
              embedded.zooKeeperSessionTimeout(),
              embedded.listen(),
              "127.0.0.1",
              false,
              true,
              BookieZone.NONE,
              AUTOMATIC_RESERVE,
              "");

      assertThatThrownBy(() -> JournalBookie.start(renamed))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("Bookie other in " + shared + " did not start");
    }
  }

  @Test
  void aConnectStringBecomesAMetadataUri() {
    assertThat(BookKeeperClient.metadataUri("a:1")).isEqualTo("zk+hierarchical://a:1/ledgers");
    assertThat(BookKeeperClient.metadataUri("a:1,b:2/root"))
        .isEqualTo("zk+hierarchical://a:1;b:2/root/ledgers");
  }
}
