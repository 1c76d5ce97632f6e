package org.tallyring.shardserver.journal;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.curator.test.TestingServer;
import org.tallyring.shardserver.coordination.LocalZooKeeper;
import org.tallyring.shardserver.disk.DiskSpace;
import org.tallyring.shardserver.journal.bookie.BookieSettings;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.placement.BookieZone;

/** A ZooKeeper and some bookies in this process. */
public final class LocalBookies implements AutoCloseable {

  public final TestingServer zooKeeper;
  public final List<JournalBookie> bookies = new CopyOnWriteArrayList<>();
  private final Path directory;

  public LocalBookies(Path directory) throws Exception {
    this.directory = directory;
    zooKeeper = LocalZooKeeper.start(directory);
  }

  public JournalBookie startBookie(String id) {
    return startBookie(id, BookieZone.NONE);
  }

  public JournalBookie startBookie(String id, String zone) {
    return startBookie(id, zone, false);
  }

  /** Starts a bookie; {@code copying} enables re-replication. */
  JournalBookie startBookie(String id, String zone, boolean copying) {
    return startBookie(id, zone, copying, DiskSpace.AUTOMATIC_RESERVE);
  }

  /**
   * Starts a bookie whose reserve is so large that it has room for appends, but not for repairs.
   */
  JournalBookie startAlmostFullBookie(String id) {
    return startBookie(id, BookieZone.NONE, false, directory.toFile().getUsableSpace() * 2 / 3);
  }

  private JournalBookie startBookie(String id, String zone, boolean copying, long reserveBytes) {
    JournalBookie bookie =
        JournalBookie.start(
            new BookieSettings(
                id,
                directory.resolve(id),
                zooKeeper.getConnectString(),
                Duration.ofSeconds(4),
                Optional.of(new InetSocketAddress("127.0.0.1", 0)),
                "127.0.0.1",
                copying,
                true,
                zone,
                reserveBytes,
                ""));
    bookies.add(bookie);
    return bookie;
  }

  public JournalSettings settings() {
    return JournalSettings.defaults("test", zooKeeper.getConnectString())
        .withZooKeeperSessionTimeout(Duration.ofSeconds(4))
        .withRollBytes(RangeJournalsContractTest.ROLL_BYTES);
  }

  @Override
  public void close() throws Exception {
    bookies.forEach(JournalBookie::close);
    zooKeeper.close();
  }
}
