package org.tallyring.shardserver.admission;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.clock.ShardClock.Reading;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.Prefetch;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.quota.Quotas;

/**
 * Runs the checks that a batch must pass before it is journaled. Applying a batch never fails, so
 * every reason to reject one is listed here. Confined to the range's loop, and valid for one
 * ownership term.
 *
 * <p>No rejection depends on a write that may still be lost. If the outcome of a check depends on
 * the writes in flight, the batch waits for them, and then passes through all checks again.
 */
public final class Admission {

  private final RangeEngine engine;
  private final WritePipeline pipeline;
  private final BatchValidator validator;
  private final PendingDefinitions definitions;
  private final FinalRejections finalRejections;
  private final SessionCheck sessions;
  private final MinimumCheck minimums;
  private final KeyLimitCheck keyLimit;
  private final AttributeAdmission attributes;
  private final List<Check> checks;

  /** Recovered rows have counted before, so only what the range cannot apply rejects them. */
  private final List<Check> checksOfRecovered;

  private final Supplier<List<Long>> changed;
  private final BatchColumns columns = new BatchColumns();

  public Admission(
      RangeEngine engine,
      WritePipeline pipeline,
      BatchValidator validator,
      StateReservation reservation,
      Quotas quotas,
      Supplier<Optional<DiskShortage>> disks) {
    this.engine = engine;
    this.pipeline = pipeline;
    this.validator = validator;
    changed = engine.stats().watch();
    DryRun dryRun = engine.dryRun();
    RateCheck rate = new RateCheck(quotas);
    definitions = new PendingDefinitions(engine.reads());
    finalRejections = new FinalRejections(dryRun, pipeline);
    sessions = new SessionCheck(dryRun, pipeline, rate, pipeline.now().millis());
    minimums = new MinimumCheck(dryRun, pipeline);
    keyLimit = new KeyLimitCheck(engine, quotas);
    attributes =
        new AttributeAdmission(
            engine, pipeline, definitions, keyLimit, reservation.memory(), quotas, disks);
    MemoryCheck memory = new MemoryCheck(engine, pipeline, reservation, quotas);
    Check eventIds = new EventIdCheck(dryRun);
    checks =
        List.of(
            // First, so that the retry of an admitted batch is never rejected. The checks of limits
            // rely on that when they set not_duplicate.
            sessions,
            this::checkSize,
            this::noteRecovered,
            new DiskCheck(disks),
            rate,
            batch ->
                batch.prefetch.load(batch.namespace.getUid()) ? null : new Verdict.AwaitPrefetch(),
            new RowCheck(validator, dryRun, memory::checkRejection),
            new QuotaCheck(engine.reads()),
            new PrefetchCheck(engine.history()),
            memory,
            // A definition can change counts, as a restore does, so it precedes the checks of
            // counts.
            this::journalDefinition,
            minimums,
            new OverflowCheck(dryRun, pipeline),
            eventIds,
            // Last, because it takes keys from a quota that all ranges of the shard share.
            keyLimit);
    Set<Check> judgments = Set.of(rate, minimums, eventIds, keyLimit);
    checksOfRecovered = checks.stream().filter(check -> !judgments.contains(check)).toList();
  }

  /**
   * Checks a batch. It may queue control entries, which the caller must flush.
   *
   * @param prefetch the same for each attempt. The caller must release it unless the batch is
   *     admitted
   */
  public Verdict submit(Submission received, Prefetch prefetch) {
    BatchViolation malformed =
        BatchValidator.validateSession(received.sessionId(), received.batch().sequence());
    if (malformed != null) {
      received.respond(BatchResponses.invalid(malformed));
      return new Verdict.Handled();
    }
    Submission present = received.in(definitions.present(received.namespace()));
    if (finalRejections.repeat(present)) {
      return new Verdict.Handled();
    }
    if (!SessionCheck.prefetch(present, prefetch)) {
      return new Verdict.AwaitPrefetch();
    }
    Submission submission = sessions.scoped(finalRejections.watched(present));
    Candidate batch = candidate(submission, prefetch);
    List<Check> steps = received.batch().recovered() ? checksOfRecovered : checks;
    for (int i = 0; i < steps.size(); i++) {
      Verdict verdict = steps.get(i).check(batch);
      if (verdict != null) {
        steps.subList(0, i).forEach(passed -> passed.withdrawn(batch));
        if (submission.batch().rejectionIsFinal()
            && !definitions.concerns(batch.namespace.getUid())) {
          // A range reports and deletes only the final rejections of namespaces that it holds.
          define(batch.namespace);
        }
        return verdict;
      }
    }
    steps.forEach(check -> check.admitted(batch));
    return new Verdict.Admit(
        submission, batch.accepted(), () -> steps.forEach(check -> check.applied(batch)));
  }

  /** Advances the prefetch of a batch that waits behind others; false if it must run. */
  public boolean prefetch(Submission received, Prefetch prefetch) {
    NamespaceDefinition namespace = definitions.present(received.namespace());
    if (!SessionCheck.prefetch(received.in(namespace), prefetch)
        || !prefetch.load(namespace.getUid())) {
      return false;
    }
    if (!prefetch.needsRows(namespace.getUid())) {
      return true;
    }
    Candidate batch = candidate(received.in(namespace), prefetch);
    return validator.validate(batch.accepted().getBatch(), columns, batch.inEffect, batch.nowMillis)
            != null
        || prefetch.prepare(batch.accepted(), columns, batch.inEffect);
  }

  private Candidate candidate(Submission submission, Prefetch prefetch) {
    Reading now = pipeline.now();
    return new Candidate(
        submission, definitions, now.millis(), pipeline.acceptance(now), prefetch, columns);
  }

  private @Nullable Verdict checkSize(Candidate batch) {
    // A shard looks up a request id with an empty batch, which no limit should delay.
    if (batch.submission().batch().increments() == 0 && batch.submission().request() != null) {
      return batch.reject(
          BatchViolation.of(
              ErrorReason.ERROR_REASON_BAD_SIZE,
              "key_lengths",
              "key_lengths: 0 rows (expected: at least 1)"));
    }
    int bytes =
        batch.submission().bytes() + Integer.BYTES * batch.accepted().getMetricVersionsCount();
    return bytes > pipeline.maxBatchBytes()
        ? batch.respond(BatchResponses.tooLarge(bytes, pipeline.maxBatchBytes()))
        : null;
  }

  private @Nullable Verdict noteRecovered(Candidate batch) {
    if (batch.submission().batch().recovered()) {
      // Like a restore, it can lower counts that the minimums do not track.
      minimums.controlQueued();
    }
    return null;
  }

  /**
   * Journals a definition before the first batch that uses it, so that a change takes effect at the
   * same position for this owner and for every replay.
   */
  private @Nullable Verdict journalDefinition(Candidate batch) {
    define(batch.namespace);
    return null;
  }

  /** Whether the range holds a namespace, and has neither applied nor queued this revision. */
  public boolean lacks(NamespaceDefinition namespace) {
    return definitions.concerns(namespace.getUid()) && definitions.isNewer(namespace);
  }

  /** Updates the key quota of a namespace, if the range holds it. */
  public void reportKeys(NamespaceDefinition namespace) {
    if (definitions.concerns(namespace.getUid())) {
      keyLimit.reportKeys(namespace);
    }
  }

  /** Updates the key quotas after deletions, expiry and restores, which pass no check. */
  public void reportKeys() {
    for (long uid : changed.get()) {
      NamespaceDefinition namespace = engine.reads().definition(uid);
      if (namespace != null) {
        keyLimit.reportKeys(namespace);
      }
    }
  }

  private void define(NamespaceDefinition namespace) {
    if (definitions.isNewer(namespace)) {
      var _ = pipeline.enqueue(entryOf(namespace));
    }
  }

  static JournalEntry entryOf(NamespaceDefinition namespace) {
    return JournalEntry.newBuilder()
        .setNamespaceDefined(NamespaceDefined.newBuilder().setDefinition(namespace))
        .build();
  }

  public AttributeAdmission attributes() {
    return attributes;
  }

  /** Must be called for every control entry, including those that admission queues. */
  public void queued(JournalEntry control) {
    if (control.hasNamespaceDefined()) {
      definitions.queued(control.getNamespaceDefined().getDefinition());
    } else if (control.hasNamespaceDeleted()) {
      definitions.deleted(control.getNamespaceDeleted().getNamespaceUid());
    }
    minimums.controlQueued();
  }

  /** Must be called when nothing is queued or in flight any more. */
  public void idle() {
    checks.forEach(Check::idle);
  }
}
