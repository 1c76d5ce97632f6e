package org.tallyring.shardserver.journal.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.bookkeeper.bookie.CompactableLedgerStorage;
import org.apache.bookkeeper.bookie.ScanAndCompareGarbageCollector;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

@Tag(Tier.EXTENDED)
@SuppressWarnings("try") // BookKeeper declares InterruptedException on close.
final class ReplicaCopierTest {
  private static final BookieId SOURCE = BookieId.parse("source");
  private static final BookieId TARGET = BookieId.parse("target");

  @Test
  void theTargetDoesNotCollectACopyInProgress(@TempDir Path directory) throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      cluster.startBookie(SOURCE.getId());
      try (ReroutedBookKeeper client = BookKeeperClient.connect(cluster.settings())) {
        Ledgers ledgers = new Ledgers(client, "test");
        WriteHandle ledger = get(ledgers.createShared(new Quorum(1, 1, 1)));
        get(ledger.appendAsync(new byte[1]));
        get(ledger.closeAsync());
        ScanAndCompareGarbageCollector collector = targetCollector(cluster, client, ledger.getId());
        List<List<Long>> deletedDuringCopy = new ArrayList<>();
        BooleanSupplier collectAndAbandon =
            () -> {
              deletedDuringCopy.add(collect(collector));
              return false;
            };

        try (var copier = new ReplicaCopier(client, ledgers, plan(), 1 << 30, collectAndAbandon)) {
          copier.improve(ledger.getId());
        }

        assertThat(deletedDuringCopy).containsExactly(List.of());
        assertThat(collect(collector)).as("after the abandoned copy").contains(ledger.getId());
      }
    }
  }

  @Test
  void aCopiedEntryRetainsTheLengthOfItsLedger(@TempDir Path directory) throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory)) {
      cluster.startBookie(SOURCE.getId());
      cluster.startBookie(TARGET.getId());
      try (ReroutedBookKeeper client = BookKeeperClient.connect(cluster.settings())) {
        Ledgers ledgers = new Ledgers(client, "test");
        WriteHandle ledger = get(ledgers.createShared(new Quorum(1, 1, 1)));
        get(ledger.appendAsync(new byte[3]));
        get(ledger.appendAsync(new byte[4]));
        get(ledger.closeAsync());
        BookieId original = ledger.getLedgerMetadata().getEnsembleAt(0).get(0);

        try (var copier = new ReplicaCopier(client, ledgers, plan(), 1 << 30, () -> true)) {
          copier.improve(ledger.getId());
        }

        cluster.bookies.get(original.equals(SOURCE) ? 0 : 1).close();
        try (LedgerEntries entries = get(get(ledgers.read(ledger.getId())).readAsync(0, 1))) {
          assertThat(entries.getEntry(0).getLength()).isEqualTo(3);
          assertThat(entries.getEntry(1).getLength()).isEqualTo(7);
        }
      }
    }
  }

  private static ReplicaPlan plan() {
    return new ReplicaPlan(
        Map.of(SOURCE, "north", TARGET, "south"),
        Set.of(SOURCE, TARGET),
        new Quorum(2, 2, 2),
        /* settled= */ true);
  }

  /** Creates BookKeeper's collector for a target that holds entries of the ledger. */
  private static ScanAndCompareGarbageCollector targetCollector(
      LocalBookies cluster, ReroutedBookKeeper client, long ledgerId) throws Exception {
    ServerConfiguration conf = new ServerConfiguration();
    conf.setMetadataServiceUri(BookKeeperClient.metadataUri(cluster.settings().zooKeeper()));
    conf.setBookieId(TARGET.getId());
    conf.setGcOverreplicatedLedgerWaitTime(1, TimeUnit.MILLISECONDS);
    var storage =
        (CompactableLedgerStorage)
            Proxy.newProxyInstance(
                ReplicaCopierTest.class.getClassLoader(),
                new Class<?>[] {CompactableLedgerStorage.class},
                (proxy, method, arguments) -> List.of(ledgerId));
    return new ScanAndCompareGarbageCollector(
        client.getLedgerManager(), storage, conf, NullStatsLogger.INSTANCE);
  }

  private static List<Long> collect(ScanAndCompareGarbageCollector collector) {
    // The collector looks for surplus replicas only if its wait time has passed since its last run.
    long due = System.currentTimeMillis() + 1;
    await().until(() -> System.currentTimeMillis() > due);
    List<Long> deleted = new ArrayList<>();
    collector.gc(deleted::add);
    return deleted;
  }
}
