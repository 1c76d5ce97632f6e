package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.disk.DiskSpace.AUTOMATIC_RESERVE;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.bookkeeper.client.BKException.BKLedgerFencedException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.proto.BookieClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.transport.BookKeeperClient;
import org.tallyring.testkit.Tier;

/** Checks that direct writes are visible to other clients and respect fencing. */
@Tag(Tier.EXTENDED)
@SuppressWarnings("try") // BookKeeper declares InterruptedException on close.
final class InProcessBookieClientTest {

  private static final byte[] PASSWORD = {};

  @TempDir Path directory;

  private final AtomicInteger sent = new AtomicInteger();

  /** Wraps BookKeeper's client to count the entries sent through it. */
  private BookieClient counted(BookieClient delegate) {
    return (BookieClient)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {BookieClient.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("addEntry")) {
                sent.incrementAndGet();
              }
              try {
                return method.invoke(delegate, arguments);
              } catch (InvocationTargetException failed) {
                throw failed.getCause();
              }
            });
  }

  @Test
  void writesSmallEntriesDirectlyAndRespectsFencing() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory);
        JournalBookie bookie =
            JournalBookie.start(
                BookieSettings.embedded(
                    directory.resolve("near"),
                    cluster.zooKeeper.getConnectString(),
                    AUTOMATIC_RESERVE));
        BookKeeper inProcess =
            BookKeeperClient.connect(
                cluster.settings(), delegate -> bookie.inProcessClient(counted(delegate)));
        BookKeeper remote = BookKeeperClient.connect(cluster.settings())) {
      LedgerHandle ledger = inProcess.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      byte[] small = {1, 2, 3};
      byte[] large = new byte[100 << 10];
      large[large.length - 1] = 4;
      ledger.addEntry(small);
      assertThat(sent).as("sent for a small entry").hasValue(0);
      ledger.addEntry(large);
      assertThat(sent).as("sent for a large entry").hasValue(1);

      try (LedgerHandle recovered =
          remote.openLedger(ledger.getId(), DigestType.CRC32C, PASSWORD)) {
        assertThat(recovered.getLastAddConfirmed()).isEqualTo(1);
        assertThat(recovered.readEntries(0, 1).nextElement().getEntry()).isEqualTo(small);
        assertThat(recovered.readEntries(1, 1).nextElement().getEntry()).isEqualTo(large);
      }
      assertThatThrownBy(() -> ledger.addEntry(small)).isInstanceOf(BKLedgerFencedException.class);
      assertThat(sent).as("sent, for BookKeeper to say why it is refused").hasValue(2);
    }
  }

  @Test
  void aDirectWriteLeavesTheBuffersToTheCaller() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory);
        JournalBookie bookie = cluster.startBookie("near");
        BookKeeper client = BookKeeperClient.connect(cluster.settings(), bookie::inProcessClient)) {
      LedgerHandle ledger = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD);
      // BookKeeper would copy an entry of less than 16 KiB.
      ByteBuf payload = Unpooled.directBuffer().writeZero(32 << 10).retain();

      // BookKeeper takes one of the two references.
      ledger.appendAsync(payload).get();

      await().untilAsserted(() -> assertThat(payload.refCnt()).isOne());
      payload.release();
    }
  }
}
