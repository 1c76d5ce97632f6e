package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.bookkeeper.client.BKException.BKLedgerFencedException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.proto.BookieClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;

/** What is written to a bookie in the same process is there for others, and obeys them. */
final class InProcessBookieClientTest {

  private static final byte[] PASSWORD = {};

  @TempDir Path directory;

  private final AtomicInteger sent = new AtomicInteger();

  /** BookKeeper's own way, and how many entries went there. */
  private BookieClient counted(BookieClient ownWay) {
    return (BookieClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {BookieClient.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("addEntry")) {
                sent.incrementAndGet();
              }
              try {
                return method.invoke(ownWay, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            });
  }

  @Test
  void smallEntriesAreHandedOverAndAFencedLedgerTakesNoMore() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory);
        JournalBookie bookie =
            JournalBookie.start(
                BookieSettings.embedded(
                    directory.resolve("near"), cluster.zooKeeper.getConnectString()));
        BookKeeper near =
            BookKeeperClient.connect(
                cluster.settings(), ownWay -> bookie.inProcessClient(counted(ownWay)));
        BookKeeper far = BookKeeperClient.connect(cluster.settings())) {
      LedgerHandle ledger = near.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      byte[] small = {1, 2, 3};
      byte[] large = new byte[100 << 10];
      large[large.length - 1] = 4;
      ledger.addEntry(small);
      assertThat(sent).as("sent for a small entry").hasValue(0);
      ledger.addEntry(large);
      assertThat(sent).as("sent for a large entry").hasValue(1);

      try (LedgerHandle taken = far.openLedger(ledger.getId(), DigestType.CRC32C, PASSWORD)) {
        assertThat(taken.getLastAddConfirmed()).isEqualTo(1);
        assertThat(taken.readEntries(0, 1).nextElement().getEntry()).isEqualTo(small);
        assertThat(taken.readEntries(1, 1).nextElement().getEntry()).isEqualTo(large);
      }
      assertThatThrownBy(() -> ledger.addEntry(small)).isInstanceOf(BKLedgerFencedException.class);
      assertThat(sent).as("sent, for BookKeeper to say why it is refused").hasValue(2);
    }
  }
}
