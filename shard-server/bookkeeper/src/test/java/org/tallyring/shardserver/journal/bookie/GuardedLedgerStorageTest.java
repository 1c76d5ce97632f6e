package org.tallyring.shardserver.journal.bookie;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.apache.bookkeeper.bookie.Bookie;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

@SuppressWarnings("try")
@Tag(Tier.EXTENDED)
final class GuardedLedgerStorageTest {

  private static final byte[] PASSWORD = {};
  private static final List<String> ENTRIES = List.of("first\0", "second\0", "third\0");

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
    Field running = JournalBookie.class.getDeclaredField("bookie");
    running.setAccessible(true);
    ((Bookie) requireNonNull(running.get(bookie))).getLedgerStorage().shutdown();

    var unused = catchThrowable(this::recover);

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
