package org.tallyring.shardserver.ownership.term;

import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.ownership.intake.PendingOutcomes;
import org.tallyring.shardserver.ownership.intake.RangeIntake;
import org.tallyring.shardserver.ownership.meter.RangeAccounts;
import org.tallyring.shardserver.ownership.meter.ShardMeters;

/**
 * Holds the engine, journal, intake and statistics with which an {@link OwnershipTerm} serves its
 * range. They exist only after the journal has opened, and services use them through the {@link
 * RangeHandle}.
 *
 * <p>Confined to the range's loop, except that any thread may access the journal.
 */
final class ServingResources {

  private final RangeEngine engine;
  private final RangeJournal journal;
  private final RangeIntake intake;
  private final DiskShares shares;
  private final InstantSource clock;
  private final RangeAccounts accounts;
  private final RangeUsage usage;
  private final PendingOutcomes outcomes;
  private Position applied;

  ServingResources(
      RangeOpening.Opened opened,
      RangeIntake intake,
      DiskShares shares,
      InstantSource clock,
      ShardMeters meters) {
    this.engine = opened.engine();
    this.journal = opened.journal();
    this.applied = opened.applied();
    this.intake = intake;
    this.shares = shares;
    this.outcomes = opened.outcomes();
    intake.resume(outcomes);
    this.clock = clock;
    this.accounts = new RangeAccounts(engine, meters);
    this.usage = new RangeUsage(engine.stats().increments(), clock.millis());
  }

  RangeEngine engine() {
    return engine;
  }

  RangeJournal journal() {
    return journal;
  }

  RangeIntake intake() {
    return intake;
  }

  DiskShares shares() {
    shares.retain(journal.record());
    return shares;
  }

  /** The last entry whose effect is in the engine. */
  Position applied() {
    return applied;
  }

  void applied(Position position) {
    applied = position;
  }

  /** The end of the applied journal. */
  AppliedJournal.End end() {
    return new AppliedJournal.End(
        applied, outcomes.pending(), journal.epoch(), outcomes.keyDeletions());
  }

  /** Completes when the outcomes of all applied entries are durable. */
  CompletableFuture<Void> journalOutcomes() {
    return outcomes.pending().isEmpty()
        ? CompletableFuture.completedFuture(null)
        : intake.appendEmpty();
  }

  RangeAccounts accounts() {
    return accounts;
  }

  /** Updates the counters and measures the range. */
  void sample() {
    accounts.sample();
    usage.measure(engine.stats().increments(), engine.stats().size().bytes(), clock.millis());
  }

  /** The range's status, without its id, owner and state. */
  RangeStatus.Builder status() {
    JournalHealth health = journal.health();
    RangeStatus.Builder status =
        RangeStatus.newBuilder()
            .setEpoch(journal.epoch())
            .setKeys(engine.stats().keys())
            .setIncrements(engine.stats().increments())
            .setLateIncrements(engine.stats().lateIncrements())
            .setBeyondRetention(engine.stats().beyondRetention())
            .setJournalBytes(journal.bytesSinceSnapshot())
            .setCopies(health.replicas())
            .setDegraded(health.state() == JournalHealth.State.DEGRADED);
    usage.writeTo(engine.stats().increments(), clock.millis(), status);
    return status;
  }

  /** Captures the current state. */
  CapturedRange capture() {
    int maxChunkBytes = journal.maxEntryBytes();
    return new CapturedRange(
        journal.epoch(),
        applied,
        engine.stats().keys(),
        engine.stats().size().bytes(),
        maxChunkBytes,
        engine.history().view(maxChunkBytes).cut(),
        engine.history().files());
  }

  /** Describes the state of a namespace that has just been captured. */
  CapturedNamespace capture(long namespaceUid, @Nullable CapturedSnapshot captured) {
    return new CapturedNamespace(
        applied,
        journal.epoch(),
        engine.reads().definitionRevision(namespaceUid),
        engine.stats().keys(namespaceUid),
        captured);
  }
}
