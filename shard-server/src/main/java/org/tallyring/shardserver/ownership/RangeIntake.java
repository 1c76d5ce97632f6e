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
 * The way of a batch into a serving range: admitted, brought into the journal and the engine by
 * {@link GroupAppend}, answered. Everything happens on the range's loop.
 *
 * <p><b>Admission looks ahead.</b> Checks must hold when the batch is applied, not when it comes
 * in, so sequences are checked against the last <em>admitted</em> batch of the session ({@link
 * #admitted}), event ids also against those under way ({@link AdmittedEventIds}), and the sum of
 * what is under way counts towards the overflow bound. A repeat of a batch still in flight is
 * answered after it, by standing behind it in the queue. Only when a 64-bit overflow is possible at
 * all (the sum of all absolute deltas ever nears 2^63) does a batch wait until nothing is in flight
 * and is then checked row by row; later ones wait behind it.
 *
 * <p><b>Minimums</b> work alike. A batch that passes even if every decrement in flight counts is
 * admitted at once ({@link AdmittedDecrements}). Any other is checked row by row against the
 * applied state, after waiting if something in flight affects it. So no rejection depends on a
 * write that may still be lost.
 *
 * <p><b>Event ids in history files</b> are looked up on another thread before a batch is admitted,
 * and later batches wait so that the order stays.
 *
 * <p><b>Definitions go through the journal.</b> Before the first batch that is admitted under a
 * newer definition of its namespace stands an entry with the definition, so that a change takes
 * effect at one place in the journal, for this owner and for every replay.
 *
 * <p><b>Loss.</b> When the range is lost, what was appended is answered as in doubt, what was only
 * queued as refused, and the intake is dead.
 */
final class RangeIntake {

  private static final long TIME_EVERY_MILLIS = 1_000;

  /** The client repeats within a second; a minute is less than an alert waits for. */
  private static final long AFTER_MOVE_MILLIS = 60_000;

  /** Room in an entry for what surrounds a batch. */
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

  /** Scratch: the batch that is being looked at. */
  private final BatchColumns columns = new BatchColumns();

  private final List<CompletableFuture<Void>> drains = new ArrayList<>();

  /** An upper bound on what is under way; it falls back to 0 when nothing is. */
  private long absoluteSumPending;

  /** Whether something is under way that may bring keys which the engine does not know yet. */
  private boolean newKeysUnderWay;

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
            this::answerAll,
            this::becomeQuiet,
            this::lose);
    this.admitted = new AdmittedSessions(engine);
    this.finalRejections =
        new FinalRejections(engine, () -> format() >= StorageFormat.V4, this::append);
    this.definitions = new PendingDefinitions(engine);
    this.limits = new RangeLimits(engine, quotas);
  }

  /** Takes a batch; its answer comes through the submission. */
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
   * Journals an entry that is no batch. Completes when it is applied; fails when the range is lost,
   * and then the entry may be in the journal all the same.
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

  /** Ends a namespace in this range, durably. */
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
   * Journals the time, now and then, while increments are refused for want of memory: what is
   * forgotten with time makes room.
   */
  void letTimePass() {
    long now = clock.millis();
    if (!groupAppend.isOver() && Elapsed.atLeast(TIME_EVERY_MILLIS, timePassedAtMillis, now)) {
      timePassedAtMillis = now;
      JournalEntry time = engine.passageOfTime(now);
      if (time != null) {
        enqueue(PendingWrite.control(time));
        flush();
      }
    }
  }

  /** Makes newer definitions of namespaces that the range holds take effect, durably. */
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

  /** Queues a definition unless one as new is applied or under way. */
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
    if (!submission.sessionId().isEmpty() && answeredBySequence(submission)) {
      return;
    }
    int mostBytes = journal.maxEntryBytes() - ENVELOPE_BYTES;
    if (submission.bytes() > mostBytes) {
      submission.answer(BatchResponses.tooLarge(submission.bytes(), mostBytes));
      return;
    }
    NamespaceDefinition namespace =
        definitions.inEffect(definitions.present(submission.namespace()));
    // Behind the sequence, so that what counts already can be asked about at any time.
    RecordStreamResponse.Builder tooFast = limits.refusal(namespace, batch.increments());
    if (tooFast != null) {
      submission.answer(tooFast);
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
      newKeysUnderWay = true;
    } else if (!isOfKnownKeys(submission)) {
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

  /** Whether the sequence alone decides: a repeat, a gap or a forgotten session. */
  private boolean answeredBySequence(Submission submission) {
    ByteString session = submission.sessionId();
    long sequence = submission.batch().sequence();
    long applied = engine.lastSequence(session);
    long last = admitted.lastSequence(session);
    if (sequence == last + 1 || (last == -1 && sequence == 1)) {
      return false;
    }
    RecordStreamResponse.Builder tooFast =
        sequence > last ? limits.refusal(submission.namespace(), 0) : null;
    if (tooFast != null) {
      // The one before it was refused for that, as a rule. Its producer does nothing wrong.
      submission.answer(tooFast);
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
   * Whether batches may still come in the wrong order because the range has moved: what was in
   * flight then is repeated, and what was sent after it may arrive first.
   */
  private boolean isAfterMove() {
    return !Elapsed.atLeast(AFTER_MOVE_MILLIS, begunAtMillis, clock.millis());
  }

  /**
   * Whether a batch may be let in while there is no memory for new keys. If not it is answered, or
   * waits for those under way that may bring its keys: they were let in before memory was short.
   */
  private boolean isOfKnownKeys(Submission submission) {
    int[] rows =
        engine.rowsOfNewCounters(
            definitions.inEffect(definitions.present(submission.namespace())), columns);
    if (rows.length == 0) {
      return true;
    }
    if (newKeysUnderWay && !groupAppend.isQuiet()) {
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
    long underWay = AbsoluteSum.add(absoluteSumPending, absoluteSum);
    // A saturated sum is no bound any more.
    if (underWay == Long.MAX_VALUE || engine.couldOverflow(underWay)) {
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
    newKeysUnderWay = false;
    admittedDecrements.quiet();
    List<Submission> waiting = List.copyOf(waitingForQuiet);
    waitingForQuiet.clear();
    waiting.forEach(this::submit);
    completeDrains();
  }

  /** Answers what is applied; the engine still knows what became of the rows of its batches. */
  private void answerAll(List<PendingWrite> group) {
    int batch = 0;
    for (PendingWrite pending : group) {
      if (pending.batch() == null) {
        finishRepeat(pending);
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

  /** Answers a repeat whose original is applied; what is no batch at all has nobody to answer. */
  private static void finishRepeat(PendingWrite pending) {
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
