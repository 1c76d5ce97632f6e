package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.bookie.CheckpointSource.Checkpoint;
import org.apache.bookkeeper.bookie.Checkpointer;
import org.apache.bookkeeper.bookie.EntryLogMetadata;
import org.apache.bookkeeper.bookie.GarbageCollectorThread;
import org.apache.bookkeeper.bookie.InterleavedLedgerStorage;
import org.apache.bookkeeper.bookie.LockedEntryLogger;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.bookie.LocalReplicas.Condition;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

@SuppressWarnings("try")
@Tag(Tier.EXTENDED)
final class GuardedLedgerStorageTest {

  private static final byte[] PASSWORD = {};
  private static final List<String> ENTRIES = List.of("first\0", "second\0", "third\0");
  private static final DiskSpace DISK = new DiskSpace("/data", 50L << 30, 100L << 30, 0, 5L << 30);

  private Path data;
  private LocalBookies cluster;
  private JournalBookie bookie;
  private long ledgerId;

  @BeforeEach
  void writeAnOpenLedger(@TempDir Path directory) throws Exception {
    data = directory.resolve("bookie");
    cluster = new LocalBookies(directory);
    bookie = cluster.startBookie("bookie");
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      LedgerHandle ledger = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      ledgerId = ledger.getId();
      for (String entry : ENTRIES) {
        ledger.addEntry(entry.getBytes(ISO_8859_1));
      }
    }
  }

  @AfterEach
  void stop() throws Exception {
    cluster.close();
  }

  @Test
  void aRecoveryKeepsTheEntriesOfAFailingBookie() throws Exception {
    // On a full disk, BookKeeper closes the storage unflushed while the port is still open.
    storage().shutdown();
    var _ = catchThrowable(this::recover);

    restartFromJournal("third", "third");
    assertThat(recover()).isEqualTo(ENTRIES);
  }

  @Test
  void aTornWriteIsDiscarded() throws Exception {
    restartFromJournal("third", "th\0\0\0");
    assertThat(recover()).isEqualTo(ENTRIES.subList(0, 2));
  }

  @Test
  void earlierDamageIsReported() throws Exception {
    restartFromJournal("second", "sec\0\0\0");
    assertThatThrownBy(this::recover).isInstanceOf(BKException.BKDigestMatchException.class);
  }

  @Test
  void aDamagedKeyInTheJournalFailsTheStart() {
    String key = new String(GuardedLedgerStorage.MASTER_KEY, ISO_8859_1);

    assertThatThrownBy(() -> restartFromJournal(key, "!" + key.substring(1)))
        .hasMessageContaining("replace the disk");
  }

  @Test
  void anUnreadableEntryDoesNotEndARecovery() throws Exception {
    storage().flush();
    Path log = file("0.log");
    int frame = Files.readString(log, ISO_8859_1).indexOf("third") - EntryFrame.PAYLOAD_OFFSET;
    try (FileChannel channel = FileChannel.open(log, StandardOpenOption.WRITE)) {
      // The entry now names another ledger, so the entry log rejects the read.
      channel.write(ByteBuffer.wrap(new byte[] {1}), frame);
    }

    assertThatThrownBy(this::recover).isInstanceOf(BKException.class);
  }

  @Test
  void aDamagedKeyInTheIndexDoesNotAbortARecovery() throws Exception {
    // The replay reads the key from the index if the mark is past the key's journal record.
    byte[] mark;
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      LedgerHandle ledger = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      ledgerId = ledger.getId();
      ledger.addEntry(ENTRIES.get(0).getBytes(ISO_8859_1));
      ledger.addEntry(ENTRIES.get(1).getBytes(ISO_8859_1));
      mark = checkpoint();
      ledger.addEntry(ENTRIES.get(2).getBytes(ISO_8859_1));
    }
    bookie.close();
    Files.write(file("lastMark"), mark);
    String key = new String(GuardedLedgerStorage.MASTER_KEY, ISO_8859_1);
    Path index = file(Long.toHexString(ledgerId) + ".idx");
    String stored = Files.readString(index, ISO_8859_1);
    assertThat(stored).contains(key);
    Files.writeString(index, stored.replace(key, "!" + key.substring(1)), ISO_8859_1);
    cluster.startBookie("bookie");

    assertThat(recover()).isEqualTo(ENTRIES);
  }

  @Test
  void aRepairReplacesADamagedEntry() throws Exception {
    ByteBuf intact = Unpooled.copiedBuffer(storage().storedEntry(ledgerId, 0));
    storage().flush();
    ByteBuf damaged = intact.copy().setByte(EntryFrame.PAYLOAD_OFFSET, '!');
    storage().addEntry(damaged);
    storage().flush();
    LocalReplicas replicas = new LocalReplicas(running());
    assertThat(replicas.inspect(ledgerId, 0).condition()).isEqualTo(Condition.DAMAGED);

    replicas.store(List.of(intact), /* replacing= */ true);

    assertThat(replicas.inspect(ledgerId, 0).condition()).isEqualTo(Condition.INTACT);
  }

  @Test
  void aCheckpointFlushesTheEntriesBeforeItMovesTheMark() throws Exception {
    checkpoint();

    assertThat(Files.readString(file("0.log"), ISO_8859_1)).contains(ENTRIES);
  }

  @Test
  void anOvertakenCheckpointIsSkipped() throws Exception {
    List<Checkpoint> started = new CopyOnWriteArrayList<>();
    storage()
        .setCheckpointer(
            new Checkpointer() {
              @Override
              public void startCheckpoint(Checkpoint checkpoint) {
                started.add(checkpoint);
              }

              @Override
              public void start() {}
            });
    // BookKeeper calls this one after it has flushed a full memtable.
    Field field = InterleavedLedgerStorage.class.getDeclaredField("checkpointer");
    field.setAccessible(true);
    var checkpointer =
        (Checkpointer) requireNonNull(field.get(storage().getUnderlyingLedgerStorage()));

    checkpointer.startCheckpoint(Checkpoint.MAX);
    checkpointer.startCheckpoint(Checkpoint.MIN);

    assertThat(started).containsExactly(Checkpoint.MAX);
  }

  @Test
  void aFullDiskCompactsALogWithLittleGarbage() throws Exception {
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings())) {
      // 87% of the log stays live, and BookKeeper compacts only below 80%.
      LedgerHandle live = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      live.addEntry(new byte[870_000]);
      LedgerHandle garbage = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      garbage.addEntry(new byte[130_000]);
      client.deleteLedger(garbage.getId());
    }
    GuardedLedgerStorage storage = storage();
    storage.flush();
    Path log = file("0.log");

    await()
        .untilAsserted(() -> {
          storage.followDisk(DISK, /* reclaim= */ true);
          assertThat(log).doesNotExist();
        });

    assertThat(recover()).isEqualTo(ENTRIES);
  }

  @Test
  void compactionSkipsALogWhoseLiveEntriesDoNotFit() throws Exception {
    storage().flush();
    ((LockedEntryLogger) storage().getEntryLogger()).rollAt(0);
    storage().flush();
    Path log = file("0.log");
    EntryLogMetadata oversized = new EntryLogMetadata(0);
    oversized.addLedgerSize(ledgerId, 1L << 60);
    Field collector = InterleavedLedgerStorage.class.getDeclaredField("gcThread");
    collector.setAccessible(true);
    Method compact =
        GarbageCollectorThread.class.getDeclaredMethod("compactEntryLog", EntryLogMetadata.class);
    compact.setAccessible(true);

    compact.invoke(collector.get(storage().getUnderlyingLedgerStorage()), oversized);

    assertThat(log).exists();
  }

  /** Takes a checkpoint, and returns the journal's new mark. */
  private byte[] checkpoint() throws Exception {
    Path mark = file("lastMark");
    Files.delete(mark);
    storage().followDisk(DISK, /* reclaim= */ true);
    await().until(() -> mark.toFile().length() > 0);
    return Files.readAllBytes(mark);
  }

  private Bookie running() throws ReflectiveOperationException {
    Field running = JournalBookie.class.getDeclaredField("bookie");
    running.setAccessible(true);
    return (Bookie) requireNonNull(running.get(bookie));
  }

  private GuardedLedgerStorage storage() throws ReflectiveOperationException {
    return (GuardedLedgerStorage) running().getLedgerStorage();
  }

  private Path file(String name) throws IOException {
    try (Stream<Path> files = Files.walk(data.resolve("ledgers"))) {
      return files
          .filter(file -> file.endsWith(name))
          .findAny()
          .orElseThrow(() -> new AssertionError("the bookie has not written " + name));
    }
  }

  /** Restarts the bookie as if it had flushed nothing, with a string replaced in its journal. */
  private void restartFromJournal(String written, String stored) throws Exception {
    bookie.close();
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.endsWith(".txn")) {
          String journal = Files.readString(file, ISO_8859_1);
          Files.writeString(file, journal.replace(written, stored), ISO_8859_1);
        } else if (name.matches("lastMark|.*\\.(idx|log)")) {
          Files.delete(file);
        }
      }
    }
    cluster.startBookie("bookie");
  }

  private List<String> recover() throws Exception {
    try (BookKeeper client = BookKeeperClient.connect(cluster.settings());
        LedgerHandle ledger = client.openLedger(ledgerId, DigestType.CRC32C, PASSWORD)) {
      long last = ledger.getLastAddConfirmed();
      return last < 0
          ? List.of()
          : Collections.list(ledger.readEntries(0, last)).stream()
              .map(entry -> new String(entry.getEntry(), ISO_8859_1))
              .toList();
    }
  }
}
