package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.disk.DiskSpace.AUTOMATIC_RESERVE;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.append;

import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.bookkeeper.bookie.BookieResources;
import org.apache.bookkeeper.bookie.CompactableLedgerStorage;
import org.apache.bookkeeper.bookie.ScanAndCompareGarbageCollector;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.meta.LedgerManager;
import org.apache.bookkeeper.meta.LedgerManagerFactory;
import org.apache.bookkeeper.meta.MetadataBookieDriver;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.apache.bookkeeper.versioning.Version;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.coordination.ReplaceableZooKeeper;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.testkit.Tier;

/** A bookie whose ZooKeeper is replaced by an older copy. */
@Tag(Tier.EXTENDED)
final class StaleMetadataTest {

  private static final String STALE = "ZooKeeper's metadata is older than the data of bookie local";

  @TempDir Path directory;

  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private ReplaceableZooKeeper zooKeeper;
  private BookieSettings settings;

  @BeforeEach
  void startZooKeeper() throws Exception {
    zooKeeper = new ReplaceableZooKeeper(directory);
    settings =
        BookieSettings.embedded(
            directory.resolve("bookie"), zooKeeper.connectString(), AUTOMATIC_RESERVE);
  }

  @AfterEach
  void stopZooKeeper() {
    zooKeeper.close();
  }

  private BookKeeperJournals connect() {
    return BookKeeperJournals.connect(
        JournalSettings.defaults("test", zooKeeper.connectString()).withSingleMachine(true), store);
  }

  /** Appends an entry to a new ledger, and returns the entries before it. */
  private List<String> appendOnce(String entry) {
    RecordingReplay replay = new RecordingReplay();
    try (BookKeeperJournals journals = connect()) {
      append(get(journals.open(1, "shard-1", replay, Runnable::run)), entry);
    }
    return replay.state;
  }

  @Test
  void anOlderCopyIsRejectedAtEveryStartAndTheNewestCopyStillWorks() throws Exception {
    try (JournalBookie ignored = JournalBookie.start(settings)) {
      appendOnce("first");
      zooKeeper.copyTo("older");
      appendOnce("second");
    }

    for (int attempt = 0; attempt < 2; attempt++) {
      zooKeeper.restartOn("older");
      assertThatThrownBy(() -> JournalBookie.start(settings))
          .hasMessageContainingAll(STALE, "generation", "put the newest copy");
    }
    Files.delete(settings.directory().resolve(GenerationFile.NAME));
    assertThatThrownBy(() -> JournalBookie.start(settings))
        .as("the directory of an earlier release")
        .hasMessageContainingAll(STALE, "holds ledger");

    zooKeeper.restartOn("newest");
    try (JournalBookie ignored = JournalBookie.start(settings)) {
      assertThat(appendOnce("third")).containsExactly("first", "second");
    }
  }

  @Test
  void aRunningBookieStopsEvenIfTheOlderCopyKnowsAllLedgers() throws Exception {
    try (JournalBookie bookie = JournalBookie.start(settings)) {
      try (BookKeeperJournals journals = connect()) {
        RangeJournal journal =
            get(journals.open(1, "shard-1", new RecordingReplay(), Runnable::run));
        zooKeeper.copyTo("older");
        GenerationFile file = new GenerationFile(settings.directory());
        long copied = file.read() + 1;
        Awaitility.await()
            .until(() -> {
              append(journal, "entry");
              return file.read() > copied;
            });
      }
      assertThat(bookie.status().writable()).isTrue();

      zooKeeper.restartOn("older");

      assertThatThrownBy(() -> get(bookie.stopped())).hasMessageContaining(STALE);
      assertThat(bookie.status().writable()).isFalse();
    }
  }

  @Test
  void acceptsAGenerationFileThatLagsAfterACrash() throws Exception {
    Files.createDirectories(settings.directory());
    try (MetadataGuard guard = new MetadataGuard(settings)) {
      guard.advance();
      guard.advance();
    }
    new GenerationFile(settings.directory()).write(1);

    try (MetadataGuard guard = new MetadataGuard(settings)) {
      assertThat(guard.checkGeneration()).isEqualTo(2);
    }
  }

  @Test
  void theGarbageCollectorDeletesNoLedgerOnStaleMetadata() throws Exception {
    try (JournalBookie ignored = JournalBookie.start(settings)) {
      zooKeeper.copyTo("older");
      appendOnce("first");
    }
    GenerationFile file = new GenerationFile(settings.directory());
    long generation = file.read();
    JournalBookie.start(settings).close();
    assertThat(file.read()).as("after a run without entries").isEqualTo(generation).isPositive();
    assertThat(collectLedgerZero(true)).containsExactly(0L);

    zooKeeper.restartOn("older");

    assertThat(collectLedgerZero(false)).isEmpty();
  }

  /** Runs BookKeeper's collector for a bookie that holds ledger 0, and returns what it deletes. */
  private List<Long> collectLedgerZero(boolean dropMetadata) throws Exception {
    ServerConfiguration conf = BookieConfigurationKeys.of(settings);
    CompactableLedgerStorage storage =
        (CompactableLedgerStorage)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {CompactableLedgerStorage.class},
                (proxy, method, arguments) -> List.of(0L));
    List<Long> deleted = new ArrayList<>();
    try (MetadataBookieDriver driver =
            BookieResources.createMetadataDriver(conf, NullStatsLogger.INSTANCE);
        MetadataGuard guard = new MetadataGuard(settings);
        LedgerManagerFactory factory = new GuardedLedgerManagerFactory(guard)) {
      factory.initialize(conf, driver.getLayoutManager(), factory.getCurrentVersion());
      try (LedgerManager ledgers = factory.newLedgerManager()) {
        if (dropMetadata) {
          get(ledgers.removeLedgerMetadata(0, Version.ANY));
        }
        new ScanAndCompareGarbageCollector(ledgers, storage, conf, NullStatsLogger.INSTANCE)
            .gc(deleted::add);
      }
    }
    return deleted;
  }
}
