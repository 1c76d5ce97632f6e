package org.tallyring.shardserver.journal;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerChecker;
import org.apache.bookkeeper.client.LedgerFragment;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.replication.Auditor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.journal.placement.ZonePlacement;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.shardserver.journal.transport.DiskQueries;
import org.tallyring.testkit.Tier;

/** Each kind of repair leaves the last free space of a real bookie to appends. */
@SuppressWarnings("try")
@Tag(Tier.EXTENDED)
final class RepairRoomTest {

  private static final byte[] PASSWORD = {};

  private Path directory;
  private LocalBookies cluster;
  private JournalBookie first;

  @BeforeEach
  void startTwoBookies(@TempDir Path temporary) throws Exception {
    directory = temporary;
    cluster = new LocalBookies(directory);
    first = cluster.startBookie("a");
    cluster.startBookie("b");
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
  }

  private static LedgerHandle write(BookKeeper client, int entries, int bytes) throws Exception {
    LedgerHandle ledger = client.createLedger(2, 2, 2, DigestType.CRC32C, PASSWORD);
    for (int i = 0; i < entries; i++) {
      ledger.addEntry(new byte[bytes]);
    }
    return ledger;
  }

  private static void awaitWritable(ReroutedBookKeeper client, String... ids) {
    ZonePlacement placement = (ZonePlacement) client.placement();
    await().until(() -> DiskQueries.names(placement.writable()).equals(Set.of(ids)));
  }

  /** Copies the lost replica with the calls that the auto-recovery of any release makes. */
  private static void replicate(BookKeeper client, LedgerHandle ledger) throws Exception {
    CompletableFuture<Set<LedgerFragment>> lost = new CompletableFuture<>();
    new LedgerChecker(client).checkLedger(ledger, (code, found) -> lost.complete(found));
    new BookKeeperAdmin(client, new ClientConfiguration())
        .replicateLedgerFragment(ledger, Iterables.getOnlyElement(lost.get()), (id, entry) -> {});
  }

  @Test
  void reReplicationWaitsForRoomWhileAppendsAndRecoveriesContinue() throws Exception {
    try (ReroutedBookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      LedgerHandle stored = write(client, 3, 100);
      stored.close();
      JournalBookie spare = cluster.startAlmostFullBookie("c");
      first.close();
      awaitWritable(client, "b", "c");

      assertThatThrownBy(() -> replicate(client, stored))
          .isInstanceOf(BKException.BKLedgerRecoveryException.class);
      long open = write(client, 3, 100).getId();
      assertThat(client.openLedger(open, DigestType.CRC32C, PASSWORD).getLastAddConfirmed())
          .isEqualTo(2);

      spare.close();
      cluster.startBookie("c");
      await().ignoreExceptions().untilAsserted(() -> replicate(client, stored));
      assertThat(client.getLedgerMetadata(stored.getId()).get().getEnsembleAt(0))
          .map(BookieId::toString)
          .containsExactlyInAnyOrder("b", "c");
    }
  }

  @Test
  void additionalReplicasWaitForRoom() throws Exception {
    try (BookKeeperJournals journals =
        BookKeeperJournals.connect(cluster.settings(), new InMemoryRangeStore())) {
      SnapshotArchive.PartWriter part = journals.archive().create(0, 1);
      part.append(new byte[1_000]);
      part.finish(Position.START);
      cluster.startAlmostFullBookie("c");
      cluster.startAlmostFullBookie("d");
      RegisteredBookies bookies = journals.bookies();
      long pending = await().until(() -> bookies.countReplicas().getPendingBytes(), n -> n > 0);

      bookies.addReplicas(1 << 30, () -> true);

      assertThat(bookies.countReplicas().getPendingBytes()).isEqualTo(pending);
    }
  }

  @Test
  void aStaleDiskWaitsForRoom() throws Exception {
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      write(client, 3, 100).close();
    }
    first.close();
    try (Stream<Path> files = Files.walk(directory.resolve("a"))) {
      for (Path file : files.toList()) {
        if (file.getFileName().toString().matches("lastMark|.*\\.(idx|log|txn)")) {
          Files.delete(file);
        }
      }
    }

    JournalBookie stale = cluster.startAlmostFullBookie("a");
    await().until(() -> stale.status().problem().orElse("").contains("repairs are paused"));

    stale.close();
    JournalBookie enlarged = cluster.startBookie("a");
    await().until(() -> enlarged.status().problem().isEmpty());
  }

  @Test
  void clientsSeeTheDirectoryAndTheGrowingDataOfABookie() throws Exception {
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      write(client, 12, 1 << 20).close();

      DiskSpace disk =
          await()
              .until(
                  () -> DiskQueries.query(client, BookieId.parse("a")).join().orElseThrow(),
                  found -> found.storedBytes() > 0);

      assertThat(disk.directory()).isEqualTo(directory.resolve("a").toString());
    }
  }

  @Test
  void theClientOfAutoRecoveryAvoidsAnAlmostFullBookie() throws Exception {
    cluster.startAlmostFullBookie("c");
    ServerConfiguration conf = new ServerConfiguration();
    conf.setMetadataServiceUri(BookKeeperClient.metadataUri(cluster.settings().zooKeeper()));
    conf.setProperty("ensemblePlacementPolicy", ZonePlacement.class.getName());

    Method connect =
        Auditor.class.getDeclaredMethod("createBookKeeperClient", ServerConfiguration.class);
    connect.setAccessible(true);

    try (BookKeeper client = (BookKeeper) requireNonNull(connect.invoke(null, conf))) {
      await()
          .untilAsserted(() -> {
            for (int i = 0; i < 20; i++) {
              assertThat(write(client, 0, 0).getLedgerMetadata().getEnsembleAt(0))
                  .doesNotContain(BookieId.parse("c"));
            }
          });
    }
  }
}
