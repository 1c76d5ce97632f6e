package org.tallyring.shardserver.ownership.intake;

import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.internal.v1.SetRangeAttributesRequest;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.shardserver.admission.Admission;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.admission.Verdict;
import org.tallyring.shardserver.admission.WritePipeline;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.clock.ShardClock.Reading;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.intake.PrefetchQueue.Attempt;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.topology.window.Elapsed;

/**
 * The write path of a serving range: passes batches through {@link Admission} to {@link
 * GroupAppend}, and responds. Confined to the range's loop.
 *
 * <p>While a batch waits for its prefetch or for the writes in flight, later batches wait behind it
 * in a {@link PrefetchQueue}, so that batches are admitted in the order of their arrival.
 *
 * <p>Losing the journal is terminal. Appended batches are reported as in doubt, and queued ones are
 * rejected.
 */
public final class RangeIntake implements WritePipeline {

  private static final long CLOCK_ENTRY_INTERVAL_MILLIS = 1_000;

  private final int rangeId;
  private final RangeEngine engine;
  private final RangeJournal journal;
  private final RangeClock clock;

  private final Consumer<Throwable> onLost;
  private final GroupAppend groupAppend;
  private final Admission admission;
  private final PrefetchQueue waiting;
  private final List<CompletableFuture<Void>> drains = new ArrayList<>();

  /** By uid, the definitions whose namespaces could not be loaded. */
  private final Map<Long, NamespaceDefinition> unapplied = new TreeMap<>();

  private long lastClockEntryMillis;

  public RangeIntake(
      int rangeId,
      RangeEngine engine,
      RangeJournal journal,
      BatchValidator validator,
      ShardClock clock,
      Executor loop,
      StateReservation reservation,
      Quotas quotas,
      Supplier<Optional<DiskShortage>> disks,
      ShardMeters meters,
      ReadLease lease,
      BiConsumer<Position, JournalEntry> onApplied,
      Consumer<Throwable> onLost) {
    this.rangeId = rangeId;
    this.engine = engine;
    this.journal = journal;
    this.clock = new RangeClock(clock, engine.time(), this::enqueueUnstamped);

    this.onLost = onLost;
    this.groupAppend =
        new GroupAppend(
            engine,
            journal,
            loop,
            meters,
            lease,
            onApplied,
            this::acknowledge,
            this::onIdle,
            this::lose);
    this.admission = new Admission(engine, this, validator, reservation, quotas, disks);
    this.waiting =
        new PrefetchQueue(loop, journal.history().lookups(), groupAppend, this::completeDrains);
  }

  /** See {@link GroupAppend#resume}. */
  public void resume(PendingOutcomes replayed) {
    groupAppend.resume(replayed);
  }

  /** Admits or rejects a batch. The response goes to the submission's callback. */
  public void submit(Submission submission) {
    returnTimeIfDue();
    waiting.add(new WaitingBatch(submission));
  }

  /** Admits and journals updates of attributes. Fails as {@link #append} does. */
  public CompletableFuture<SetAttributesResponse> setAttributes(SetRangeAttributesRequest request) {
    if (!Feature.ATTRIBUTES.isIn(journal.allowedFormat())) {
      // The definition has attributes, so this shard is about to learn of the new format.
      return CompletableFuture.failedFuture(
          new JournalLostException("range " + rangeId + ": its storage format is changing"));
    }
    returnTimeIfDue();
    WaitingAttributes write = new WaitingAttributes(request);
    waiting.add(write);
    return write.applied;
  }

  /** See {@link RangeClock#returnIfDue}. */
  public void returnTimeIfDue() {
    if (clock.returnIfDue()) {
      flush();
    }
  }

  /** See {@link RangeClock#repair}. */
  public CompletableFuture<Void> repairTime() {
    CompletableFuture<Void> repaired = clock.repair();
    flush();
    return repaired;
  }

  /**
   * Journals a control entry. Completes when it is applied. Fails if the range is lost, in which
   * case the entry may still be in the journal. Fails with a status if the state that it changes
   * cannot be read.
   */
  public CompletableFuture<Void> append(JournalEntry control) {
    returnTimeIfDue();
    return appendUnstamped(stamped(control));
  }

  /** A control entry overtakes waiting batches, unless it must wait itself. */
  private CompletableFuture<Void> appendUnstamped(JournalEntry control) {
    WaitingControl write = new WaitingControl(control);
    if (write.prefetch.shouldWait() || write.admit() != Attempt.DONE) {
      // It pins its namespaces again in its turn.
      write.prefetch.release();
      waiting.add(write);
    }
    flush();
    return write.applied;
  }

  /**
   * Journals an entry that changes nothing, not even journal time. Completes as {@link #append}.
   */
  public CompletableFuture<Void> appendEmpty() {
    CompletableFuture<Void> applied = enqueueUnstamped(GroupAppend.EMPTY);
    flush();
    return applied;
  }

  /** Journals the deletion of a namespace, which a restore may have {@code replaced}. */
  public void deleteNamespace(long namespaceUid, boolean replaced) {
    var _ =
        enqueueUnstamped(
            JournalEntry.newBuilder()
                .setNamespaceDeleted(
                    NamespaceDeleted.newBuilder()
                        .setNamespaceUid(namespaceUid)
                        .setReplaced(replaced))
                .build());
    flush();
  }

  /** Journals newer definitions of the namespaces that the range holds. */
  public void redefineNamespaces(Collection<NamespaceDefinition> namespaces) {
    if (groupAppend.isLost()) {
      return;
    }
    for (NamespaceDefinition namespace : namespaces) {
      if (admission.lacks(namespace)) {
        var _ =
            append(
                    JournalEntry.newBuilder()
                        .setNamespaceDefined(NamespaceDefined.newBuilder().setDefinition(namespace))
                        .build())
                .exceptionally(failure -> {
                  unapplied.merge(
                      namespace.getUid(),
                      namespace,
                      BinaryOperator.maxBy(
                          Comparator.comparingLong(NamespaceDefinition::getRevision)));
                  return null;
                });
      }
      admission.reportKeys(namespace);
    }
  }

  /** Repeats {@link #redefineNamespaces} where it has failed. */
  public void retryDefinitions() {
    List<NamespaceDefinition> failed = List.copyOf(unapplied.values());
    unapplied.clear();
    redefineNamespaces(failed);
  }

  /** See {@link Admission#reportKeys}. */
  public void reportKeys() {
    admission.reportKeys();
  }

  /** Completes when nothing is queued or in flight, or the journal is lost. */
  public CompletableFuture<Void> drained() {
    CompletableFuture<Void> drained = new CompletableFuture<>();
    drains.add(drained);
    completeDrains();
    return drained;
  }

  @Override
  public boolean isIdle() {
    return groupAppend.isIdle();
  }

  @Override
  public Reading now() {
    return clock.now();
  }

  @Override
  public Reading acceptance(Reading now) {
    return clock.acceptance(now);
  }

  @Override
  public int maxBatchBytes() {
    return journal.maxEntryBytes() - PendingWrite.Batch.ENVELOPE_BYTES;
  }

  @Override
  public CompletableFuture<Void> enqueue(JournalEntry control) {
    return enqueueUnstamped(stamped(control));
  }

  private JournalEntry stamped(JournalEntry control) {
    Reading now = clock.now();
    return control.toBuilder()
        .setAcceptedAtMillis(now.millis())
        .setUnconfirmedMillis(now.unconfirmedMillis())
        .build();
  }

  private CompletableFuture<Void> enqueueUnstamped(JournalEntry control) {
    if (groupAppend.isLost()) {
      return CompletableFuture.failedFuture(
          new JournalLostException("range " + rangeId + ": lost"));
    }
    CompletableFuture<Void> applied = new CompletableFuture<>();
    admission.queued(control);
    groupAppend.add(new PendingWrite.Control(control, applied));
    return applied;
  }

  @Override
  public void advanceTime() {
    Reading now = clock.now();
    if (!groupAppend.isLost()
        && Elapsed.atLeast(CLOCK_ENTRY_INTERVAL_MILLIS, lastClockEntryMillis, now.millis())) {
      lastClockEntryMillis = now.millis();
      JournalEntry time = engine.clockEntry(now.millis(), now.unconfirmedMillis());
      if (time != null) {
        var _ = appendUnstamped(time);
      }
    }
  }

  private void flush() {
    groupAppend.flush();
    completeDrains();
  }

  private void onIdle() {
    admission.idle();
    waiting.idle();
  }

  /** Acknowledges an applied group, while the engine still has the outcomes of its rows. */
  private void acknowledge(List<PendingWrite> group) {
    int index = 0;
    for (PendingWrite pending : group) {
      switch (pending) {
        case PendingWrite.Batch(Verdict.Admit admitted) -> {
          admitted.onApplied().run();
          admitted
              .submission()
              .respond(BatchResponses.applied(engine.duplicateRows(index), engine.results(index)));
          index++;
        }
        case PendingWrite.Duplicate(Submission retry) ->
            retry.respond(
                BatchResponses.duplicate(
                    engine.dryRun().results(retry.sessionId(), retry.batch().sequence())));
        case PendingWrite.Control control -> {
          reportKeys();
          control.applied().complete(null);
        }
      }
    }
  }

  private void lose(Throwable cause) {
    groupAppend.abandon(pending -> abandon(pending, true), pending -> abandon(pending, false));
    waiting.advance();
    completeDrains();
    onLost.accept(cause);
  }

  private void abandon(PendingWrite pending, boolean appended) {
    String message = "range " + rangeId + ": ownership was lost with the batch in flight";
    switch (pending) {
      case PendingWrite.Batch(Verdict.Admit admitted) ->
          admitted
              .submission()
              .respond(
                  appended ? BatchResponses.inDoubt(message) : BatchResponses.recovering(rangeId));
      // Its original may have been appended.
      case PendingWrite.Duplicate(Submission retry) ->
          retry.respond(BatchResponses.inDoubt(message));
      case PendingWrite.Control control ->
          control.applied().completeExceptionally(new JournalLostException(message));
    }
  }

  private void completeDrains() {
    if (groupAppend.isLost() || (groupAppend.isIdle() && waiting.isEmpty())) {
      List<CompletableFuture<Void>> done = List.copyOf(drains);
      drains.clear();
      done.forEach(drain -> drain.complete(null));
    }
  }

  private final class WaitingBatch extends PrefetchQueue.Write {
    private final Submission submission;

    WaitingBatch(Submission submission) {
      super(engine.history().prefetch());
      this.submission = submission;
    }

    @Override
    boolean prepare() {
      return submission.sender().hasLeft() || admission.prefetch(submission, prefetch);
    }

    @Override
    Attempt admit() {
      if (submission.sender().hasLeft()) {
        prefetch.release();
        submission.respond(BatchResponses.senderLeft());
        return Attempt.DONE;
      }
      return switch (admission.submit(submission, prefetch)) {
        case Verdict.Admit admit -> {
          groupAppend.add(new PendingWrite.Batch(admit));
          yield Attempt.DONE;
        }
        case Verdict.AwaitIdle _ -> Attempt.NEEDS_IDLE;
        case Verdict.AwaitPrefetch _ -> Attempt.NEEDS_READS;
        case Verdict.AwaitOriginal(Submission retry) -> {
          groupAppend.add(new PendingWrite.Duplicate(retry));
          prefetch.release();
          yield Attempt.DONE;
        }
        case Verdict.Handled _ -> {
          prefetch.release();
          yield Attempt.DONE;
        }
      };
    }

    @Override
    void reject(StatusRuntimeException error) {
      submission.respond(BatchResponses.refused(error));
    }

    @Override
    void abandon() {
      submission.respond(BatchResponses.recovering(rangeId));
    }
  }

  private final class WaitingControl extends PrefetchQueue.Write {
    private final JournalEntry control;
    private final CompletableFuture<Void> applied = new CompletableFuture<>();

    WaitingControl(JournalEntry control) {
      super(engine.history().prefetch());
      this.control = control;
    }

    @Override
    boolean prepare() {
      return prefetch.prepare(control);
    }

    @Override
    Attempt admit() {
      if (!prepare()) {
        return Attempt.NEEDS_READS;
      }
      var _ =
          enqueueUnstamped(control)
              .whenComplete((done, failure) -> {
                prefetch.release();
                if (failure == null) {
                  applied.complete(null);
                } else {
                  applied.completeExceptionally(failure);
                }
              });
      return Attempt.DONE;
    }

    @Override
    void reject(StatusRuntimeException error) {
      applied.completeExceptionally(error);
    }

    @Override
    void abandon() {
      applied.completeExceptionally(new JournalLostException("range " + rangeId + ": lost"));
    }
  }

  private final class WaitingAttributes extends PrefetchQueue.Write {
    private final SetRangeAttributesRequest request;
    private final CompletableFuture<SetAttributesResponse> applied = new CompletableFuture<>();

    WaitingAttributes(SetRangeAttributesRequest request) {
      super(engine.history().prefetch());
      this.request = request;
    }

    @Override
    boolean prepare() {
      return admission.attributes().prefetch(request, prefetch);
    }

    @Override
    Attempt admit() {
      if (!prepare()) {
        return Attempt.NEEDS_READS;
      }
      var _ =
          admission
              .attributes()
              .submit(request)
              .whenComplete((done, failure) -> prefetch.release())
              .thenApply(applied::complete)
              .exceptionally(applied::completeExceptionally);
      return Attempt.DONE;
    }

    @Override
    void reject(StatusRuntimeException error) {
      applied.completeExceptionally(error);
    }

    @Override
    void abandon() {
      applied.completeExceptionally(new JournalLostException("range " + rangeId + ": lost"));
    }
  }
}
