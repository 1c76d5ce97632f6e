package org.tallyring.shardserver.ownership;

import com.google.protobuf.ByteString;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.engine.MinimumCheck;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.Format2Limits;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.engine.batch.RowViolation;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.ownership.memory.StateMemory;
import org.tallyring.shardserver.ownership.quota.Quotas;
import org.tallyring.topology.window.Elapsed;

/**
 * The write path of a serving range: admits batches, passes them to {@link GroupAppend} and
 * responds. Confined to the range's loop.
 *
 * <p><b>Admission looks ahead.</b> Checks must hold when the batch is applied. So sequences are
 * checked against the session's last <em>admitted</em> batch ({@link #admitted}), event ids also
 * against those in flight ({@link AdmittedEventIds}), and in-flight deltas count towards the
 * overflow bound. A duplicate of an in-flight batch queues behind it. Only if a 64-bit overflow is
 * possible (the sum of all absolute deltas nears 2^63) does a batch wait until nothing is in
 * flight, to be checked row by row; later batches wait behind it.
 *
 * <p><b>Minimums</b> work alike. A batch that passes even if every decrement in flight counts is
 * admitted at once ({@link AdmittedDecrements}). Any other is checked row by row against the
 * applied state, after waiting if something in flight affects it. So no rejection depends on a
 * write that may still be lost.
 *
 * <p><b>Event ids in history files</b> are looked up on another thread before admission. Later
 * batches wait, to preserve order.
 *
 * <p><b>Definitions are journaled</b> before the first batch that uses them, so a change takes
 * effect at the same position for this owner and every replay.
 *
 * <p><b>Loss is terminal.</b> Appended batches are reported as in doubt, and queued ones are
 * rejected.
 */
final class RangeIntake {

  private static final long TIME_EVERY_MILLIS = 1_000;

  /** Clients retry within a second, and alerts wait longer than a minute. */
  private static final long AFTER_MOVE_MILLIS = 60_000;

  /** Bytes reserved for a batch's framing in an entry. */
  private static final int ENVELOPE_BYTES = 256;

  private final int rangeId;
  private final RangeEngine engine;
  private final RangeJournal journal;
  private final BatchValidator validator;
  private final InstantSource clock;
  private final Executor loop;
  private final StateMemory memory;
  private final Consumer<Throwable> onLost;

  private final GroupAppend groupAppend;
  private final PendingDefinitions definitions;
  private final RangeLimits limits;
  private final ArrayDeque<Submission> waitingForQuiet = new ArrayDeque<>();
  private final AdmittedSessions admitted;
  private final FinalRejections finalRejections;
  private final AdmittedEventIds admittedEventIds = new AdmittedEventIds();
  private final AdmittedDecrements admittedDecrements = new AdmittedDecrements();

  /** Scratch space for the batch being admitted. */
  private final BatchColumns columns = new BatchColumns();

  private final List<CompletableFuture<Void>> drains = new ArrayList<>();

  /** An upper bound on the sum of absolute deltas in flight; reset when nothing is in flight. */
  private long absoluteSumPending;

  /** Whether an in-flight batch may add keys that the engine does not have yet. */
  private boolean newKeysInFlight;

  /** The batch whose event ids are being looked up; later ones wait behind it. */
  private @Nullable Submission lookingUp;

  private long timePassedAtMillis;
  private final long begunAtMillis;

  RangeIntake(
      int rangeId,
      RangeEngine engine,
      RangeJournal journal,
      BatchValidator validator,
      InstantSource clock,
      Executor loop,
      StateMemory memory,
      Quotas quotas,
      ShardMeters meters,
      BiConsumer<Position, JournalEntry> onApplied,
      Consumer<Throwable> onLost) {
    this.rangeId = rangeId;
    this.engine = engine;
    this.journal = journal;
    this.validator = validator;
    this.clock = clock;
    this.loop = loop;
    this.memory = memory;
    this.onLost = onLost;
    this.begunAtMillis = clock.millis();
    this.groupAppend =
        new GroupAppend(
            engine,
            journal,
            loop,
            meters,
            onApplied,
            this::acknowledgeAll,
            this::becomeQuiet,
            this::lose);
    this.admitted = new AdmittedSessions(engine);
    this.finalRejections =
        new FinalRejections(engine, () -> format() >= StorageFormat.V4, this::append);
    this.definitions = new PendingDefinitions(engine);
    this.limits = new RangeLimits(engine, quotas);
  }

  /** Admits or rejects a batch. The response goes to the submission's callback. */
  void submit(Submission submission) {
    if (groupAppend.isOver()) {
      submission.answer(BatchResponses.recovering(rangeId));
    } else if (lookingUp != null || !waitingForQuiet.isEmpty()) {
      waitingForQuiet.add(submission);
    } else {
      admit(submission, null);
      flush();
    }
  }

  /**
   * Journals a control entry. Completes when it is applied. Fails if the range is lost, in which
   * case the entry may still be in the journal.
   */
  CompletableFuture<Void> append(JournalEntry control) {
    CompletableFuture<Void> applied = new CompletableFuture<>();
    if (groupAppend.isOver()) {
      applied.completeExceptionally(new JournalLostException("range " + rangeId + ": lost"));
      return applied;
    }
    if (control.hasNamespaceDefined()) {
      // Later batches are validated by it, even if they come with an older definition.
      definitions.takeIfNewer(control.getNamespaceDefined().getDefinition());
    }
    enqueue(PendingWrite.control(stamped(control.toBuilder()), applied));
    flush();
    return applied;
  }

  /** Journals the deletion of a namespace. */
  void deleteNamespace(long namespaceUid) {
    if (groupAppend.isOver()) {
      return;
    }
    enqueue(
        PendingWrite.control(
            JournalEntry.newBuilder()
                .setNamespaceDeleted(NamespaceDeleted.newBuilder().setNamespaceUid(namespaceUid))
                .build()));
    flush();
  }

  /**
   * Periodically journals the time while increments are rejected for lack of memory, so that expiry
   * can free some.
   */
  void letTimePass() {
    long now = clock.millis();
    if (!groupAppend.isOver() && Elapsed.atLeast(TIME_EVERY_MILLIS, timePassedAtMillis, now)) {
      timePassedAtMillis = now;
      JournalEntry time = engine.clockEntry(now);
      if (time != null) {
        enqueue(PendingWrite.control(time));
        flush();
      }
    }
  }

  /** Journals newer definitions of the namespaces that the range holds. */
  void redefineNamespaces(Collection<NamespaceDefinition> namespaces) {
    if (groupAppend.isOver()) {
      return;
    }
    for (NamespaceDefinition namespace : namespaces) {
      if (definitions.concerns(namespace.getUid())) {
        define(namespace);
        limits.look(namespace);
      }
    }
    flush();
  }

  /** Queues a definition unless the same or a newer revision is applied or pending. */
  private void define(NamespaceDefinition namespace) {
    if (definitions.takeIfNewer(namespace)) {
      enqueue(
          PendingWrite.control(
              stamped(
                  JournalEntry.newBuilder()
                      .setNamespaceDefined(
                          NamespaceDefined.newBuilder().setDefinition(namespace)))));
    }
  }

  private JournalEntry stamped(JournalEntry.Builder control) {
    return control.setAcceptedAtMillis(clock.millis()).build();
  }

  /** Completes when nothing is queued or in flight, or the journal is lost. */
  CompletableFuture<Void> drained() {
    CompletableFuture<Void> drained = new CompletableFuture<>();
    drains.add(drained);
    completeDrains();
    return drained;
  }

  private void admit(Submission received, @Nullable EventIdLookup lookup) {
    ReceivedBatch batch = received.batch();
    BatchViolation malformed =
        BatchValidator.validateSession(received.sessionId(), batch.sequence());
    if (malformed != null) {
      received.answer(BatchResponses.invalid(malformed));
      return;
    }
    if (finalRejections.repeat(received)) {
      return;
    }
    Submission submission = admitted.scoped(finalRejections.watched(received));
    if (admitted.conflicts(submission)) {
      submission.answer(BatchResponses.requestIdConflict());
      return;
    }
    if (!submission.sessionId().isEmpty() && handledBySequence(submission)) {
      return;
    }
    int maxBytes = journal.maxEntryBytes() - ENVELOPE_BYTES;
    if (submission.bytes() > maxBytes) {
      submission.answer(BatchResponses.tooLarge(submission.bytes(), maxBytes));
      return;
    }
    NamespaceDefinition namespace =
        definitions.inEffect(definitions.present(submission.namespace()));
    // After the sequence check, so that retries of admitted batches are never rate limited.
    RecordStreamResponse.Builder rateLimited = limits.refusal(namespace, batch.increments());
    if (rateLimited != null) {
      submission.answer(rateLimited);
      return;
    }
    long now = clock.millis();
    BatchViolation violation = validator.validate(batch.bytes(), columns, namespace, now);
    if (violation == null) {
      violation = engine.sourcesViolation(namespace.getUid(), columns);
    }
    if (violation == null && format() < StorageFormat.V3) {
      violation = Format2Limits.violation(columns);
    }
    if (violation != null) {
      submission.answer(BatchResponses.invalid(violation));
      return;
    }
    EventIdLookup needed =
        lookup == null ? engine.history().lookup(namespace.getUid(), columns) : null;
    if (needed != null) {
      lookUp(submission, needed);
      return;
    }
    if (memory.takesNewKeys()) {
      newKeysInFlight = true;
    } else if (!hasOnlyKnownKeys(submission)) {
      return;
    }
    accept(submission, now, lookup);
  }

  /** The storage format in which an entry that is queued now will be applied. */
  private int format() {
    return Math.max(engine.history().format(), journal.allowedFormat());
  }

  /** Reads history files on another thread, then admits the batch from the start. */
  private void lookUp(Submission submission, EventIdLookup lookup) {
    lookingUp = submission;
    var unused =
        CompletableFuture.runAsync(lookup::run, journal.history().lookups())
            .whenCompleteAsync((done, failure) -> lookedUp(lookup, failure), loop);
  }

  private void lookedUp(EventIdLookup lookup, @Nullable Throwable failure) {
    Submission submission = lookingUp;
    if (submission == null) {
      // The range was lost meanwhile.
      return;
    }
    lookingUp = null;
    List<Submission> waiting = List.copyOf(waitingForQuiet);
    waitingForQuiet.clear();
    if (failure == null) {
      admit(submission, lookup);
    } else {
      submission.answer(BatchResponses.historyUnavailable(Errors.unwrap(failure)));
    }
    waiting.forEach(this::submit);
    flush();
  }

  /** Handles a duplicate, a sequence gap or an expired session, and returns whether it did. */
  private boolean handledBySequence(Submission submission) {
    ByteString session = submission.sessionId();
    long sequence = submission.batch().sequence();
    long applied = engine.lastSequence(session);
    long last = admitted.lastSequence(session);
    if (sequence == last + 1 || (last == -1 && sequence == 1)) {
      return false;
    }
    RecordStreamResponse.Builder rateLimited =
        sequence > last ? limits.refusal(submission.namespace(), 0) : null;
    if (rateLimited != null) {
      // The gap is most likely caused by a rate-limited batch, not by a producer error.
      submission.answer(rateLimited);
    } else if (last == -1) {
      submission.answer(BatchResponses.sessionExpired(sequence, isAfterMove()));
    } else if (sequence > last) {
      submission.answer(BatchResponses.sequenceGap(sequence, last, isAfterMove()));
    } else if (sequence <= applied) {
      submission.answer(BatchResponses.duplicate());
    } else {
      enqueue(PendingWrite.repeat(submission));
    }
    return true;
  }

  /**
   * Whether the range moved so recently that newer batches may overtake the retries of those that
   * were in flight.
   */
  private boolean isAfterMove() {
    return !Elapsed.atLeast(AFTER_MOVE_MILLIS, begunAtMillis, clock.millis());
  }

  /**
   * Whether a batch may be admitted while there is no memory for new keys. If not, it is rejected,
   * or waits for in-flight batches that were admitted earlier and may add its keys.
   */
  private boolean hasOnlyKnownKeys(Submission submission) {
    int[] rows =
        engine.rowsOfNewCounters(
            definitions.inEffect(definitions.present(submission.namespace())), columns);
    if (rows.length == 0) {
      return true;
    }
    if (newKeysInFlight && !groupAppend.isQuiet()) {
      waitingForQuiet.add(submission);
    } else {
      submission.answer(BatchResponses.tooManyKeys(rows, memory.use()));
      letTimePass();
    }
    return false;
  }

  private void accept(Submission submission, long now, @Nullable EventIdLookup lookup) {
    NamespaceDefinition namespace = definitions.present(submission.namespace());
    define(namespace);
    AcceptedBatch accepted =
        AcceptedBatch.newBuilder()
            .setSessionId(submission.sessionId())
            .setNamespaceUid(namespace.getUid())
            .setAcceptedAtMillis(Math.max(now, engine.journalTimeMillis()))
            .setBatch(submission.batch().bytes())
            .build();
    NamespaceDefinition inEffect = definitions.inEffect(namespace);
    MinimumCheck minimums = engine.minimumCheck(inEffect, columns);
    Map<MinimumCheck.Counter, Long> decrements =
        minimums == null ? Map.of() : minimums.decrements();
    if (minimums != null && !admittedDecrements.surelyPasses(minimums, decrements)) {
      if (!groupAppend.isQuiet() && admittedDecrements.affects(minimums, decrements)) {
        waitingForQuiet.add(submission);
        return;
      }
      List<RowViolation> below = minimums.violations(accepted.getAcceptedAtMillis(), lookup);
      if (!below.isEmpty()) {
        submission.answer(BatchResponses.invalid(BatchViolation.of(below)));
        return;
      }
    }
    long absoluteSum = columns.absoluteSum();
    long inFlightSum = AbsoluteSum.add(absoluteSumPending, absoluteSum);
    // A saturated sum is no longer an upper bound.
    if (inFlightSum == Long.MAX_VALUE || engine.couldOverflow(inFlightSum)) {
      if (!groupAppend.isQuiet()) {
        waitingForQuiet.add(submission);
        return;
      }
      int[] rows = engine.overflowingRows(accepted, columns);
      if (rows.length > 0) {
        submission.answer(BatchResponses.overflowing(rows));
        return;
      }
    }
    List<RowViolation> conflicts =
        submission.batch().hasEventIds()
            ? admittedEventIds.admit(engine, accepted, lookup)
            : List.of();
    if (!conflicts.isEmpty()) {
      submission.answer(BatchResponses.invalid(BatchViolation.of(conflicts)));
      return;
    }
    int[] tooMany = limits.takeKeys(inEffect, submission, columns);
    if (tooMany.length > 0) {
      if (submission.batch().hasEventIds()) {
        admittedEventIds.release(accepted);
      }
      submission.answer(BatchResponses.full(tooMany, inEffect));
      return;
    }
    limits.take(inEffect, submission.batch().increments());
    if (lookup != null) {
      engine.history().expect(accepted, lookup);
    }
    admitted.admit(submission);
    admittedDecrements.admit(accepted, decrements);
    enqueue(
        new PendingWrite(
            submission, accepted, null, null, submission.bytes() + ENVELOPE_BYTES, absoluteSum));
  }

  private void enqueue(PendingWrite pending) {
    if (pending.control() != null) {
      admittedDecrements.admitControl();
    }
    groupAppend.add(pending);
    absoluteSumPending = AbsoluteSum.add(absoluteSumPending, pending.absoluteSum());
  }

  private void flush() {
    groupAppend.flush();
    completeDrains();
  }

  private void becomeQuiet() {
    absoluteSumPending = 0;
    newKeysInFlight = false;
    admittedDecrements.quiet();
    List<Submission> waiting = List.copyOf(waitingForQuiet);
    waitingForQuiet.clear();
    waiting.forEach(this::submit);
    completeDrains();
  }

  /** Acknowledges an applied group, while the engine still has the outcomes of its rows. */
  private void acknowledgeAll(List<PendingWrite> group) {
    int batch = 0;
    for (PendingWrite pending : group) {
      if (pending.batch() == null) {
        finishDuplicateOrControl(pending);
      } else {
        finish(pending, pending.batch(), engine.duplicateRows(batch++));
      }
    }
  }

  private void finish(PendingWrite pending, AcceptedBatch batch, int[] duplicateRows) {
    Submission submission = pending.submission();
    if (submission != null) {
      admitted.applied(submission);
      admittedDecrements.applied(batch);
      if (submission.batch().hasEventIds()) {
        admittedEventIds.release(batch);
      }
      limits.applied(submission);
      submission.answer(BatchResponses.applied(duplicateRows));
    }
  }

  /** Acknowledges a duplicate whose original is applied, or completes a control entry. */
  private static void finishDuplicateOrControl(PendingWrite pending) {
    Submission submission = pending.submission();
    if (submission != null) {
      submission.answer(BatchResponses.duplicate());
    }
    if (pending.applied() != null) {
      pending.applied().complete(null);
    }
  }

  private void lose(Throwable cause) {
    String message = "range " + rangeId + ": ownership was lost with the batch in flight";
    groupAppend.abandon(
        pending -> abandon(pending, true, message),
        pending -> abandon(pending, pending.batch() == null, message));
    if (lookingUp != null) {
      waitingForQuiet.addFirst(lookingUp);
      lookingUp = null;
    }
    waitingForQuiet.forEach(submission -> submission.answer(BatchResponses.recovering(rangeId)));
    waitingForQuiet.clear();
    admitted.clear();
    admittedEventIds.clear();
    completeDrains();
    onLost.accept(cause);
  }

  private void abandon(PendingWrite pending, boolean inDoubt, String message) {
    if (pending.applied() != null) {
      pending.applied().completeExceptionally(new JournalLostException(message));
    }
    Submission submission = pending.submission();
    if (submission == null) {
      return;
    }
    submission.answer(
        inDoubt ? BatchResponses.inDoubt(message) : BatchResponses.recovering(rangeId));
  }

  private void completeDrains() {
    if (groupAppend.isOver()
        || (groupAppend.isQuiet() && lookingUp == null && waitingForQuiet.isEmpty())) {
      List<CompletableFuture<Void>> done = List.copyOf(drains);
      drains.clear();
      done.forEach(drain -> drain.complete(null));
    }
  }
}
