package org.tallyring.shardserver.journal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.tallyring.shardserver.coordination.CoordinationFixture.get;

import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.proto.internal.v1.SnapshotReference;
import org.tallyring.proto.internal.v1.StoredReplicas;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.journal.bookie.JournalBookie;
import org.tallyring.shardserver.journal.ledger.BookKeeperJournals;
import org.tallyring.testkit.Tier;

/** Adds bookies and zones to real ledgers, and then stops the bookies that first held them. */
@Tag(Tier.EXTENDED)
final class AddedReplicasTest {

  @TempDir Path directory;

  private static void addReplicas(RegisteredBookies bookies, int replicas) {
    await()
        .untilAsserted(() -> {
          bookies.addReplicas(1 << 30, () -> true);
          StoredReplicas counted = bookies.countReplicas();
          assertThat(counted.getPendingBytes()).isZero();
          assertThat(counted.getUnderReplicatedLedgers()).isZero();
          assertThat(counted.getByRangeMap().values()).containsOnly(replicas);
        });
  }

  private static byte[] random(int bytes) {
    byte[] content = new byte[bytes];
    new Random(58).nextBytes(content);
    return content;
  }

  @Test
  void everyKindOfLedgerSurvivesTheLossOfTheFirstBookies() throws Exception {
    byte[] content = random(3 << 20);
    try (LocalBookies cluster = new LocalBookies(directory)) {
      JournalBookie first = cluster.startBookie("first", "north");
      try (BookKeeperJournals journals =
          BookKeeperJournals.connect(
              cluster.settings().withSingleMachine(true), new InMemoryRangeStore())) {
        RangeJournal journal =
            get(journals.open(0, "shard-1", new RecordingReplay(), Runnable::run));
        List<String> entries = RangeJournalsContractTest.appendMany(journal, "entry", 300);
        HistoryFileWriter file = journal.createHistoryFile();
        file.append(content, content.length);
        file.finish();
        HistoryFile identity = journals.history().describe(file.id());
        SnapshotArchive.PartWriter part = journals.archive().create(0, 1);
        part.append("named".getBytes(UTF_8));
        SnapshotReference named = part.finish(Position.START);
        journals.archive().create(0, 1).append("never closed".getBytes(UTF_8));

        JournalBookie second = cluster.startBookie("second", "north");
        await()
            .untilAsserted(() ->
                assertThat(journals.bookies().countReplicas().getPendingBytes())
                    .isGreaterThan(content.length));
        journals.bookies().addReplicas(1 << 30, () -> false);
        assertThat(journals.bookies().countReplicas().getByRangeOrThrow(0)).isEqualTo(1);
        addReplicas(journals.bookies(), 2);

        cluster.startBookie("third", "south");
        cluster.startBookie("fourth", "west");
        addReplicas(journals.bookies(), 3);
        get(journal.close());
        first.close();
        second.close();

        ByteArrayOutputStream read = new ByteArrayOutputStream();
        journals.history().copy(file.id(), read::writeBytes);
        assertThat(read.toByteArray()).isEqualTo(content);
        assertThat(journals.history().describe(file.id())).isEqualTo(identity);
        List<String> chunks = new ArrayList<>();
        journals.archive().read(named, chunk -> chunks.add(new String(chunk, UTF_8)));
        assertThat(chunks).containsExactly("named");
        RecordingReplay replay = new RecordingReplay();
        get(journals.open(0, "shard-2", replay, Runnable::run));
        assertThat(replay.state).isEqualTo(entries);
      }
    }
  }
}
