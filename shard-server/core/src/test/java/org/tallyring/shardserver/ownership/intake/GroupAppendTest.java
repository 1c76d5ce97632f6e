package org.tallyring.shardserver.ownership.intake;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.ListJournal;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.topology.range.RangeTable;

/**
 * A small entry and a large one are in different ledgers, so different threads acknowledge them.
 */
final class GroupAppendTest {

  private final ListJournal journal = new ListJournal();
  private final RangeEngine engine = new RangeEngine(RangeHarness.RANGE);
  private final List<String> happened = new ArrayList<>();
  private final RangeIntake intake =
      new RangeIntake(
          RangeHarness.RANGE,
          engine,
          journal,
          new BatchValidator(new RangeTable(1)),
          ShardClock.trusting(() -> Instant.ofEpochMilli(RangeHarness.NOON)),
          Runnable::run,
          new StateReservation(StateMemory.ofProcess(), "shard-1", 0),
          new Quotas(() -> 0, 1),
          Optional::empty,
          new ShardMeters(new SimpleMeterRegistry(), "shard-1"),
          RangeHarness.unusedLease(),
          (position, entry) -> happened.add("entry " + position.entry()),
          cause -> happened.add("lost"));

  @Test
  void appliesEntriesInJournalOrderDespiteReorderedCompletions() {
    journal.hold();
    submit(RangeHarness.batch(1, "desk"));
    submit(RangeHarness.large(2, 20_000));
    assertThat(journal.entries).hasSize(2);

    journal.releaseLast();
    journal.release();

    assertThat(happened)
        .containsExactly("entry 1", "1 OUTCOME_APPLIED", "entry 2", "2 OUTCOME_APPLIED");
  }

  private void submit(RecordBatch batch) {
    intake.submit(
        new Submission(
            RangeHarness.session(1),
            ReceivedBatch.of(batch),
            RangeHarness.NAMESPACE,
            answer -> happened.add(answer.getSequence() + " " + answer.getOutcome())));
  }
}
