package org.tallyring.shardserver.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;
import static org.tallyring.shardserver.journal.RangeJournalsContractTest.appendMany;

import com.google.common.io.MoreFiles;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.testkit.Tier;

/** Five real bookies, which have no spare for five replicas. */
@Tag(Tier.EXTENDED)
final class FiveReplicasTest {

  private final Map<String, JournalBookie> running = new HashMap<>();
  private final InMemoryRangeStore store = new InMemoryRangeStore();
  private final List<String> entries = new ArrayList<>();
  private Path directory;
  private LocalBookies cluster;
  private BookKeeperJournals journals;

  @BeforeEach
  void startFiveBookies(@TempDir Path temporary) throws Exception {
    directory = temporary;
    cluster = new LocalBookies(directory);
    start("a", "b", "c", "d", "e");
    journals = BookKeeperJournals.connect(cluster.settings(), store);
  }

  @AfterEach
  void stopAll() throws Exception {
    journals.close();
    cluster.close();
  }

  @Test
  void raisedDataSurvivesTwoLostDisksAndThenTheOtherBookies() throws Exception {
    RangeJournal journal = open("shard-1");
    entries.addAll(appendMany(journal, "before", 100));
    byte[] content = new byte[1 << 20];
    new Random(103).nextBytes(content);
    HistoryFileWriter file = journal.createHistoryFile();
    file.append(content, content.length);
    file.finish();

    journals.setReplicas(5);
    StoredReplicas beforeCopying = journals.bookies().countReplicas();
    assertThat(beforeCopying.getMargin().getBookies()).isEqualTo(1);
    assertThat(beforeCopying.getUnderReplicatedLedgers()).isPositive();
    awaitFiveReplicas();

    stop("a", "b");
    entries.addAll(appendMany(journal, "during", 100));
    await().until(() -> journal.health().replicas() == 3);
    assertThat(journals.bookies().countReplicas().getMargin().getBookies()).isZero();

    for (String id : List.of("a", "b")) {
      await().until(() -> get(journals.bookies().remove(id, false)) == 0);
      MoreFiles.deleteRecursively(directory.resolve(id));
    }
    start("a", "b");
    awaitFiveReplicas();
    get(journal.close());

    stop("c", "d", "e");
    ByteArrayOutputStream read = new ByteArrayOutputStream();
    journals.history().copy(file.id(), read::writeBytes);
    assertThat(read.toByteArray()).isEqualTo(content);
    start("f");
    await().ignoreExceptions().until(() -> open("shard-2") != null);
  }

  @Test
  void anOpenJournalIsTakenOverWithTwoBookiesAndThenWithOneSpare() {
    journals.setReplicas(5);
    entries.addAll(appendMany(open("shard-1"), "five", 100));
    // As the owner's machine is among the lost ones, it cannot close its ledgers.
    journals.close();
    stop("a", "b");
    connectAgain();
    RangeJournal next = open("shard-2");

    start("a");
    await().until(() -> next.health().replicas() == 4);
    entries.addAll(appendMany(next, "four", 100));
    journals.close();
    start("b");
    stop("c", "d");
    connectAgain();
    open("shard-3");
  }

  private void connectAgain() {
    journals = BookKeeperJournals.connect(cluster.settings(), store);
    journals.setReplicas(5);
  }

  /** Takes the range, and compares its journal with all that was acknowledged. */
  private RangeJournal open(String owner) {
    RecordingReplay replay = new RecordingReplay();
    RangeJournal journal = get(journals.open(0, owner, replay, Runnable::run));
    assertThat(replay.state).isEqualTo(entries);
    return journal;
  }

  private void awaitFiveReplicas() {
    await()
        .untilAsserted(() -> {
          journals.bookies().addReplicas(1 << 30, () -> true);
          StoredReplicas counted = journals.bookies().countReplicas();
          assertThat(counted.getPendingBytes()).isZero();
          assertThat(counted.getByRangeMap().values()).containsOnly(5);
          assertThat(counted.getMargin().getBookies()).isEqualTo(2);
        });
  }

  private void start(String... ids) {
    List.of(ids).forEach(id -> running.put(id, cluster.startBookie(id)));
  }

  private void stop(String... ids) {
    List.of(ids).forEach(id -> Objects.requireNonNull(running.remove(id)).close());
  }
}
