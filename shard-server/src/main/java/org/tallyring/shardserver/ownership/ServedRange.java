package org.tallyring.shardserver.ownership;

import java.time.InstantSource;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.SnapshotCut;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;

/**
 * What a range has from the moment its journal is open: its engine, the way into it, and what is
 * said of both. Belongs to the range's loop, but for the journal, which anybody may look at.
 */
final class ServedRange {

  private final RangeEngine engine;
  private final RangeJournal journal;
  private final RangeIntake intake;
  private final InstantSource clock;
  private final RangeAccounts accounts;
  private final RangeUsage usage;
  private Position applied;

  /** Begins to be served. */
  ServedRange(
      RangeOpening.Opened opened, RangeIntake intake, InstantSource clock, ShardMeters meters) {
    this.engine = opened.engine();
    this.journal = opened.journal();
    this.applied = opened.applied();
    this.intake = intake;
    this.clock = clock;
    this.accounts = new RangeAccounts(engine, meters);
    this.usage = new RangeUsage(engine.increments(), clock.millis());
  }

  /** The state. */
  RangeEngine engine() {
    return engine;
  }

  /** Where it is kept. */
  RangeJournal journal() {
    return journal;
  }

  /** The way in. */
  RangeIntake intake() {
    return intake;
  }

  /** The last entry whose effect is in the engine. */
  Position applied() {
    return applied;
  }

  /** The engine has applied an entry. */
  void applied(Position position) {
    applied = position;
  }

  /** Counts what was applied since this was done last. */
  void countAccounts() {
    accounts.raiseCounters();
  }

  /** What the metrics hold; the meters are told what they counted. */
  RangeAccounts.Balance balance() {
    RangeAccounts.Balance balance = accounts.balance();
    usage.measure(engine.increments(), balance.metrics(), clock.millis());
    return balance;
  }

  /** How the range is, but for whose it is. */
  RangeStatus.Builder status() {
    JournalHealth health = journal.health();
    RangeStatus.Builder status =
        RangeStatus.newBuilder()
            .setEpoch(journal.epoch())
            .setKeys(engine.keys())
            .setIncrements(engine.increments())
            .setLateIncrements(engine.lateIncrements())
            .setBeyondRetention(engine.beyondRetention())
            .setJournalBytes(journal.bytesSinceSnapshot())
            .setCopies(health.copies())
            .setDegraded(health.state() == JournalHealth.State.DEGRADED);
    usage.writeTo(engine.increments(), clock.millis(), status);
    return status;
  }

  /** The state as it is now. */
  RangeCut cut() {
    int maxChunkBytes = journal.maxEntryBytes();
    return new RangeCut(
        journal.epoch(),
        applied,
        engine.keys(),
        maxChunkBytes,
        engine.history().view(maxChunkBytes).cut(),
        engine.history().files());
  }

  /** A namespace as it is now, to be written on another thread. */
  NamespaceCut cut(long namespaceUid, int maxChunkBytes) {
    SnapshotCut cut = engine.cutNamespace(namespaceUid, maxChunkBytes);
    return new NamespaceCut(
        applied,
        journal.epoch(),
        engine.definitionRevision(namespaceUid),
        engine.keys(namespaceUid),
        cut);
  }
}
