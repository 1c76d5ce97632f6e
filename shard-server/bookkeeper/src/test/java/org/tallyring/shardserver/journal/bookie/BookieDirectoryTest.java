package org.tallyring.shardserver.journal.bookie;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.disk.DiskSpace.AUTOMATIC_RESERVE;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.append;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RecordingReplay;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.shardserver.journal.placement.BookieZone;
import org.tallyring.testkit.Tier;
import org.tallyring.transport.file.DurableFiles;

/** Tests bookies whose data directories were moved, copied, mixed up or emptied. */
@Tag(Tier.EXTENDED)
final class BookieDirectoryTest {

  @TempDir Path directory;

  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final List<String> appended = new ArrayList<>();
  private LocalBookies cluster;

  @BeforeEach
  void startZooKeeper() throws Exception {
    cluster = new LocalBookies(directory);
  }

  @AfterEach
  void stopZooKeeper() throws Exception {
    cluster.close();
  }

  private JournalBookie start(Path dataDir) {
    return JournalBookie.start(
        BookieSettings.embedded(dataDir, cluster.zooKeeper.getConnectString(), AUTOMATIC_RESERVE));
  }

  /** Starts a bookie, checks that all earlier entries are there, appends one, and stops it. */
  private void use(Path dataDir) {
    try (JournalBookie bookie = start(dataDir);
        BookKeeperJournals journals =
            BookKeeperJournals.connect(cluster.settings().withSingleMachine(true), store)) {
      RecordingReplay replay = new RecordingReplay();
      RangeJournal journal = get(journals.open(1, "shard-1", replay, Runnable::run));
      assertThat(replay.state).as("in %s", dataDir).isEqualTo(appended);
      String entry = "entry-" + appended.size();
      append(journal, entry);
      appended.add(entry);
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  private JournalBookie listening(String id, Path dataDir) {
    return JournalBookie.start(
        new BookieSettings(
            id,
            dataDir,
            cluster.zooKeeper.getConnectString(),
            Duration.ofSeconds(2),
            Optional.of(new InetSocketAddress("127.0.0.1", 0)),
            "127.0.0.1",
            false,
            true,
            BookieZone.NONE,
            AUTOMATIC_RESERVE,
            ""));
  }

  @Test
  void aDirectoryOpensAtAnyPath() throws IOException {
    Path home = directory.resolve("one");
    use(home);
    Path moved = Files.move(home, directory.resolve("moved"));
    use(moved);
    use(moved);
    use(Path.of("").toAbsolutePath().relativize(moved));
    use(Files.createSymbolicLink(directory.resolve("link"), moved));
    use(Files.move(moved, home));
    Path copy = directory.resolve("copy");
    copy(home, copy);
    use(copy);
  }

  @Test
  void completesAnInterruptedCookieUpdate() throws IOException {
    Path home = directory.resolve("one");
    use(home);
    String former = Files.readString(home.resolve("journal/current/VERSION"));
    Path moved = Files.move(home, directory.resolve("moved"));
    use(moved);
    Files.writeString(moved.resolve("journal/current/VERSION"), former);
    use(moved);
    Files.writeString(moved.resolve("ledgers/current/VERSION"), former);
    use(Files.move(moved, directory.resolve("again")));
  }

  @Test
  void recoversFromAnInterruptedFirstStart() throws IOException {
    Path other = directory.resolve("other");
    use(other);
    Path interrupted = directory.resolve("bookie-2");
    String cookie =
        Files.readString(other.resolve("journal/current/VERSION")).replace("local", "bookie-2");
    Files.createDirectories(interrupted.resolve("ledgers/current"));
    Files.writeString(
        Files.createDirectories(interrupted.resolve("journal/current")).resolve("VERSION"), cookie);

    listening("bookie-2", interrupted).close();
    listening("bookie-2", interrupted).close();
  }

  @Test
  void recoversFromAPowerLossBeforeTheRegistration() throws IOException {
    Path home = directory.resolve("one");
    Files.createFile(Files.createDirectories(home.resolve("journal/current")).resolve("VERSION"));
    Files.createFile(
        DurableFiles.temporaryFor(
            Files.createDirectories(home.resolve("ledgers/current")).resolve("VERSION")));

    use(home);
    use(home);
  }

  @Test
  void rewritesBlankCookiesOnlyWhereTheBookieLastRan() throws IOException {
    Path home = directory.resolve("one");
    use(home);
    Files.write(home.resolve("journal/current/VERSION"), new byte[0]);
    Files.write(home.resolve("ledgers/current/VERSION"), new byte[200]);

    assertThatThrownBy(() -> listening("other", home)).hasMessageContaining("is not registered");
    Path moved = Files.move(home, directory.resolve("moved"));
    assertThatThrownBy(() -> start(moved)).hasMessageContaining("back to where it last ran");
    use(Files.move(moved, home));
    use(Files.move(home, moved));
  }

  @Test
  void rejectsAnEmptyOrIncompleteDirectoryOfARegisteredBookie() throws IOException {
    Path home = directory.resolve("one");
    use(home);

    Path empty = directory.resolve("empty");
    assertThatThrownBy(() -> start(empty))
        .hasMessageContaining(empty + "/journal/current has no data of bookie local")
        .hasMessageContaining("Check that the disk is mounted");
    Path ledgers = Files.move(home.resolve("ledgers"), directory.resolve("ledgers"));
    assertThatThrownBy(() -> start(home))
        .hasMessageContaining(home + "/ledgers/current has no data of bookie local");
    Files.move(ledgers, home.resolve("ledgers"));
    use(home);
  }

  @Test
  void rejectsTheDataOfAnUnregisteredBookie() throws IOException {
    Path left = directory.resolve("left");
    Files.createFile(Files.createDirectories(left.resolve("ledgers/current")).resolve("0.log"));

    assertThatThrownBy(() -> start(left))
        .hasMessageContaining(left + "/ledgers/current has data of bookie local, which is not");
  }

  @Test
  void rejectsTheDirectoryOfAnotherBookieOrCluster() throws Exception {
    Path home = directory.resolve("one");
    use(home);

    assertThatThrownBy(() -> listening("other", home))
        .hasMessageContaining("belongs to bookie local, not other");
    Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
    try (LocalBookies another = new LocalBookies(elsewhere)) {
      another.startBookie("bookie-1");
      assertThatThrownBy(() ->
              JournalBookie.start(
                  BookieSettings.embedded(
                      home, another.zooKeeper.getConnectString(), AUTOMATIC_RESERVE)))
          .hasMessageContaining("data of another cluster");
    }
    use(home);
  }

  @Test
  void rejectsACopyWhileTheOriginalRuns() throws IOException {
    Path home = directory.resolve("bookie-1");
    Path copy = directory.resolve("copy");
    try (JournalBookie running = listening("bookie-1", home)) {
      copy(home, copy);
      assertThatThrownBy(() -> listening("bookie-1", copy))
          .hasMessageContaining("it is already running on another directory");
      assertThat(running.stopped()).isNotDone();
    }
    listening("bookie-1", copy).close();
  }
}
