package org.tallyring.shardserver.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.append;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.nio.file.Path;
import java.util.List;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.testkit.Tier;

/** Replacing a bookie whose disk is lost. */
@Tag(Tier.EXTENDED)
final class RegisteredBookiesTest {

  private static final List<String> ENTRIES = List.of("one", "two", "three");

  @TempDir Path directory;

  private static List<String> states(RegisteredBookies bookies) {
    return get(bookies.list()).stream()
        .map(bookie -> bookie.getId() + " " + bookie.getState().name().substring(13))
        .toList();
  }

  private static void assertRefused(ErrorReason reason, ThrowingCallable call) {
    assertThatThrownBy(call)
        .satisfies(
            failure -> assertThat(Errors.reasonOf(Errors.unwrap(failure))).isEqualTo(reason));
  }

  private static void assertFullyReplicated(RegisteredBookies bookies) throws InterruptedException {
    StoredReplicas counted = bookies.countReplicas();
    assertThat(counted.getUnderReplicatedLedgers()).isZero();
    assertThat(counted.getByRangeMap().values()).hasSize(6).containsOnly(2);
  }

  /**
   * Two replicas on two bookies have no spare, like three on a cluster that once had four nodes.
   */
  @Test
  @SuppressWarnings("try") // LocalBookies declares Exception on close.
  void aLostDiskIsReplacedWithoutASpareButNotWhileItsPeerIsDown() throws Exception {
    InMemoryRangeStore store = new InMemoryRangeStore();
    try (LocalBookies cluster = new LocalBookies(directory)) {
      JournalBookie lost = cluster.startBookie("lost");
      JournalBookie peer = cluster.startBookie("peer");
      try (BookKeeperJournals journals = BookKeeperJournals.connect(cluster.settings(), store)) {
        RegisteredBookies bookies = journals.bookies();
        for (int range = 0; range < 6; range++) {
          RangeJournal journal =
              get(journals.open(range, "shard-1", new RecordingReplay(), Runnable::run));
          ENTRIES.forEach(entry -> append(journal, entry));
          // Without a spare, nothing can close the others before the new disk is there.
          if (range % 2 == 0) {
            get(journal.close());
          }
        }
        lost.close();
        peer.close();
        MoreFiles.deleteRecursively(
            directory.resolve("lost"), RecursiveDeleteOption.ALLOW_INSECURE);
        await().until(() -> states(bookies).equals(List.of("lost GONE", "peer GONE")));
        assertThat(get(bookies.remove("lost", true))).isPositive();
        assertThatThrownBy(() -> cluster.startBookie("lost"))
            .hasMessageContaining("tally bookie replace lost");

        peer = cluster.startBookie("peer");
        await().until(() -> states(bookies).contains("peer WRITABLE"));
        assertThat(get(bookies.remove("lost", false))).isPositive();
        assertThat(get(bookies.remove("lost", true))).isZero();
        cluster.startBookie("lost");
        await().untilAsserted(() -> assertFullyReplicated(bookies));

        peer.close();
      }
      cluster.startBookie("spare");
      try (BookKeeperJournals journals = BookKeeperJournals.connect(cluster.settings(), store)) {
        for (int range = 0; range < 6; range++) {
          RecordingReplay replay = new RecordingReplay();
          get(journals.open(range, "shard-1", replay, Runnable::run));
          assertThat(replay.state).as("range %d", range).isEqualTo(ENTRIES);
        }
      }
    }
  }

  @Test
  @SuppressWarnings("try") // LocalBookies declares Exception on close.
  void aBookieThatWasReplacedWhileItLookedDeadStops() throws Exception {
    try (LocalBookies cluster = new LocalBookies(directory);
        CuratorFramework client =
            CuratorFrameworkFactory.newClient(
                cluster.zooKeeper.getConnectString(), new RetryOneTime(1))) {
      JournalBookie frozen = cluster.startBookie("frozen");
      client.start();
      client.delete().forPath("/ledgers/available/frozen");
      try (var journals =
          BookKeeperJournals.connect(cluster.settings(), new InMemoryRangeStore())) {
        assertThat(get(journals.bookies().remove("frozen", true))).isZero();
      }

      assertThatThrownBy(() -> get(frozen.stopped()))
          .hasMessageContaining("was removed or replaced");
      assertThat(frozen.status().writable()).isFalse();
    }
  }

  @Test
  void lostBookieStaysRegisteredUntilReplicatedAndRemoved() throws Exception {
    InMemoryRangeStore store = new InMemoryRangeStore();
    try (LocalBookies cluster = new LocalBookies(directory)) {
      for (int i = 1; i <= 3; i++) {
        cluster.startBookie("bookie-" + i, "north", true);
      }
      try (BookKeeperJournals journals = BookKeeperJournals.connect(cluster.settings(), store);
          BookKeeperAdmin admin = new BookKeeperAdmin(cluster.zooKeeper.getConnectString())) {
        RegisteredBookies bookies = journals.bookies();
        for (int range = 0; range < 6; range++) {
          RangeJournal journal =
              get(journals.open(range, "shard-1", new RecordingReplay(), Runnable::run));
          ENTRIES.forEach(entry -> append(journal, entry));
          get(journal.close());
        }
        assertThat(get(bookies.list()))
            .allSatisfy(bookie -> {
              assertThat(bookie.getZone()).isEqualTo("north");
              assertThat(bookie.getAddress()).matches("127.0.0.1:[0-9]+");
            });
        assertRefused(
            ErrorReason.ERROR_REASON_BOOKIE_IS_LIVE, () -> get(bookies.remove("bookie-2", false)));
        assertRefused(
            ErrorReason.ERROR_REASON_BOOKIE_NOT_FOUND,
            () -> get(bookies.remove("bookie-9", false)));

        assertFullyReplicated(bookies);

        // A removal must not wait for this delay.
        admin.setLostBookieRecoveryDelay(3_600);
        cluster.bookies.get(1).close();
        await()
            .untilAsserted(() ->
                assertThat(states(bookies))
                    .containsExactly("bookie-1 WRITABLE", "bookie-2 GONE", "bookie-3 WRITABLE"));
        assertThat(bookies.countReplicas().getUnderReplicatedLedgers()).isPositive();
        assertThat(get(bookies.remove("bookie-2", false))).isPositive();
        await().until(() -> get(bookies.remove("bookie-2", false)) == 0);
        assertThat(states(bookies)).containsExactly("bookie-1 WRITABLE", "bookie-3 WRITABLE");
        assertFullyReplicated(bookies);

        MoreFiles.deleteRecursively(
            directory.resolve("bookie-2"), RecursiveDeleteOption.ALLOW_INSECURE);
        cluster.startBookie("bookie-2");
        assertThat(states(bookies)).hasSize(3).contains("bookie-2 WRITABLE");
        cluster.bookies.get(0).close();
        for (int range = 0; range < 6; range++) {
          RecordingReplay replay = new RecordingReplay();
          get(journals.open(range, "shard-1", replay, Runnable::run));
          assertThat(replay.state).as("range %d", range).isEqualTo(ENTRIES);
        }
      }
    }
  }
}
