package org.tallyring.shardserver.journal.inmemory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.RangeJournalsContractTest;
import org.tallyring.shardserver.journal.SnapshotArchive;

/** Runs the contract against the in-memory fake, and tests its fault injection. */
final class InMemoryJournalsTest extends RangeJournalsContractTest {

  private final InMemoryJournals journals = new InMemoryJournals(store);
  private final InMemoryArchive archive = new InMemoryArchive();

  @Override
  public RangeJournals journals() {
    return journals;
  }

  @Override
  public RangeJournals othersJournals() {
    return journals;
  }

  @Override
  public SnapshotArchive archive() {
    return archive;
  }

  @Override
  public <T> T inNewCluster(Function<RangeJournals, T> action) {
    return action.apply(new InMemoryJournals(new InMemoryRangeStore()));
  }

  @Test
  void aFailedAppendMayBeInTheJournalOrNot() {
    for (boolean isInJournal : new boolean[] {true, false}) {
      int range = newRange();
      RangeJournal journal = open(range);
      journals.failNextAppend(range, isInJournal);

      assertThatThrownBy(() -> append(journal, "doubtful"))
          .isInstanceOf(JournalLostException.class);
      assertThatThrownBy(() -> append(journal, "after")).isInstanceOf(JournalLostException.class);
      assertThat(reopened(range)).hasSize(isInJournal ? 1 : 0);
    }
  }

  @Test
  void heldAcknowledgementsComeWhenReleased() {
    int range = newRange();
    RangeJournal journal = open(range);
    journals.holdAcks(range);
    CompletableFuture<Position> append = journal.append(new StoredBytes("held".getBytes(UTF_8)));
    assertThat(append).isNotDone();

    journals.releaseAcks(range);
    assertThat(append).isCompleted();
  }

  @Test
  void aFenceFailsHeldAcknowledgements() {
    int range = newRange();
    RangeJournal journal = open(range);
    journals.holdAcks(range);
    CompletableFuture<Position> append = journal.append(new StoredBytes("held".getBytes(UTF_8)));
    assertThat(reopened(range)).containsExactly("held");

    journals.releaseAcks(range);
    assertThat(append).isCompletedExceptionally();
  }
}
