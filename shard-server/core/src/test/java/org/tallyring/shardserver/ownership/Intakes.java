package org.tallyring.shardserver.ownership;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.Optional;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.intake.RangeIntake;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.topology.range.RangeTable;

/** Creates write paths for tests. */
final class Intakes {

  private Intakes() {}

  /** The write path of the only range, on the caller's thread and without queries. */
  static RangeIntake of(RangeEngine engine, RangeJournal journal, InstantSource clock) {
    return new RangeIntake(
        0,
        engine,
        journal,
        new BatchValidator(new RangeTable(1)),
        ShardClock.trusting(clock),
        Runnable::run,
        new StateReservation(StateMemory.ofProcess(), "shard-1", 0),
        new Quotas(System::nanoTime, 1),
        Optional::empty,
        new ShardMeters(new SimpleMeterRegistry(), "shard-1"),
        RangeHarness.unusedLease(),
        (position, entry) -> {},
        cause -> {});
  }
}
