package org.tallyring.shardserver.simulation;

import java.util.function.Function;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.shardserver.coordination.inmemory.InMemoryRangeStore;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.journal.RangeJournalsContractTest;
import org.tallyring.shardserver.journal.SnapshotArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryArchive;
import org.tallyring.shardserver.journal.inmemory.InMemoryJournals;

/** Runs the journal contract against the simulation's double. */
final class SimulatedJournalsTest extends RangeJournalsContractTest {
  @RegisterExtension static final BackgroundSimulation SIMULATION = new BackgroundSimulation();

  private final InMemoryJournals stored = new InMemoryJournals(store);
  private final RangeJournals own = SIMULATION.journals(stored, store);
  private final RangeJournals others = SIMULATION.journals(stored, store);
  private final InMemoryArchive archive = new InMemoryArchive();

  @Override
  public RangeJournals journals() {
    return own;
  }

  @Override
  public RangeJournals othersJournals() {
    return others;
  }

  @Override
  public SnapshotArchive archive() {
    return archive;
  }

  @Override
  public <T> T inNewCluster(Function<RangeJournals, T> action) {
    InMemoryRangeStore records = new InMemoryRangeStore();
    return action.apply(SIMULATION.journals(new InMemoryJournals(records), records));
  }
}
