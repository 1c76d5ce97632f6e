package org.tallyring.shardserver.ownership.term;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.internal.v1.SetRangeAttributesRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.SetAttributesResponse;
import org.tallyring.shardserver.admission.BatchResponses;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.clock.RangeTime;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.engine.EngineReads;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.layer.LabelOverflow;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.ownership.intake.RangeIntake;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;

/**
 * Lets services write to and query a range on this shard. Each handle has one {@link
 * OwnershipTerm}, which manages the lifecycle, so a range that is reopened gets a new handle. A
 * handle exists in every {@link RangeState}, including while another shard still owns the range.
 *
 * <p>Methods may be called from any thread and do their work on the range's loop.
 */
public final class RangeHandle implements EventSource {
  private static final Duration FLUSH_DELAY = Duration.ofMillis(100);

  private final int rangeId;
  private final String shardId;
  private final Executor loop;
  private final LongSupplier nanos;
  private final WriteBudgets budgets;
  private final StateMemory memory;
  private final ShardMeters meters;
  private final Supplier<Optional<DiskShortage>> disks;
  private final OwnershipTerm term;
  private final QueryDispatcher dispatcher;
  private final EventListeners eventListeners;

  /** Keeps responses in order while one waits for the lease. Confined to the loop. */
  private CompletableFuture<Void> lastResponse = CompletableFuture.completedFuture(null);

  public RangeHandle(
      int rangeId,
      ShardContext shard,
      RangeExecutors executors,
      WriteBudgets budgets,
      Consumer<RangeHandle> onLost) {
    this.rangeId = rangeId;
    this.shardId = shard.id();
    this.loop = executors.loop();
    this.nanos = shard.environment()::nanos;
    this.budgets = budgets;
    this.memory = shard.environment().memory();
    this.meters = shard.meters();
    this.disks = shard.disks();
    this.term =
        new OwnershipTerm(rangeId, shard, executors, budgets.quotas(), () -> onLost.accept(this));
    this.dispatcher = term.dispatcher();
    this.eventListeners = term.eventListeners();
  }

  public OwnershipTerm term() {
    return term;
  }

  public int rangeId() {
    return rangeId;
  }

  /** The current state, which can change concurrently. */
  public RangeState state() {
    return term.state();
  }

  /** The epoch of this term; 0 until it is known. */
  public long epoch() {
    return term.epoch();
  }

  /**
   * The epoch of the state that queries read: the previous term's until this one serves, and this
   * term's after queries have ended; 0 if there was none. To label a result, read it in the query.
   */
  public long readEpoch() {
    RangeQueries open = dispatcher.target();
    return open == null ? epoch() : open.epoch();
  }

  /** Whether new entries get fewer replicas than configured. */
  public boolean isDegraded() {
    return term.isDegraded();
  }

  public boolean isWritable() {
    return term.isWritable() && memory.takesIncrements();
  }

  /**
   * Submits a batch. It counts towards the bytes in flight from this call until its response;
   * admitting it only on the loop would leave the loop's queue unbounded.
   */
  public void submit(Submission submission) {
    if (!memory.takesIncrements()) {
      meters.counting(submission).respond(BatchResponses.outOfMemory());
      withIntake(RangeIntake::advanceTime);
      return;
    }
    Submission counted = budgets.charge(meters.counting(submission));
    if (counted == null) {
      return;
    }
    long queuedAt = nanos.getAsLong();
    loop.execute(() -> {
      budgets.inFlight().waited(queuedAt, nanos.getAsLong());
      ServingResources open = term.serving();
      if (open == null) {
        counted.respond(
            disks
                .get()
                .map(full -> BatchResponses.diskFull(full, counted))
                .orElseGet(() -> BatchResponses.recovering(rangeId)));
      } else if (term.holdsWritesBack(open) && disks.get().isEmpty()) {
        counted.respond(BatchResponses.flushing(rangeId));
      } else {
        open.intake().submit(counted.replyingTo(response -> respond(counted, response)));
      }
    });
  }

  /**
   * A rejection is a read, which the journal does not fence. Without a lease, it could report a
   * sequence gap or a count that a later owner has outdated.
   */
  private void respond(Submission submission, RecordStreamResponse response) {
    boolean needsLease =
        response.getOutcome() == RecordStreamResponse.Outcome.OUTCOME_REFUSED
            && response.getError().getCode() != Code.UNAVAILABLE.value();
    if (!needsLease && lastResponse.isDone()) {
      submission.reply().accept(response);
      return;
    }
    RangeQueries queries = dispatcher.target();
    CompletableFuture<@Nullable RecordStreamResponse> current =
        needsLease && queries != null
            ? queries.unlessStale(response)
            : CompletableFuture.completedFuture(needsLease ? null : response);
    lastResponse =
        lastResponse
            .exceptionally(failure -> null)
            .thenAcceptBoth(
                current,
                (sent, next) ->
                    submission.respond(
                        next == null ? BatchResponses.recovering(rangeId) : next.toBuilder()));
  }

  public RangeTime time() {
    return term.time();
  }

  /** The latest label that was over its cardinality limit in this range. */
  public Optional<LabelOverflow> labelOverflow() {
    return Optional.ofNullable(term.labelOverflow());
  }

  /** Sets journal time to the clock. Fails if the range is not serving. */
  public CompletableFuture<Void> repairTime() {
    return term.append(RangeIntake::repairTime);
  }

  /**
   * Journals a control entry and queries the engine once it is applied; null if the range is not
   * serving or is lost. A restore chunk is rejected while increments or new keys are, and while the
   * head waits for a flush.
   */
  public <T> CompletableFuture<@Nullable T> append(
      JournalEntry control, Function<RangeEngine, T> reader) {
    Optional<DiskShortage> shortage = disks.get();
    if (control.hasNamespaceRestored() && shortage.isPresent()) {
      return CompletableFuture.failedFuture(shortage.get().error());
    }
    if (control.hasNamespaceRestored() && !memory.takesNewKeys()) {
      return CompletableFuture.failedFuture(
          Errors.of(
              Code.RESOURCE_EXHAUSTED,
              ErrorReason.ERROR_REASON_TOO_MANY_KEYS,
              "cannot restore the snapshot while new keys are rejected: " + memory.fill()));
    }
    return dispatcher.onLoop(() -> {
      ServingResources open = term.serving();
      if (open == null) {
        return CompletableFuture.completedFuture(null);
      }
      if ((control.hasNamespaceRestored() || control.hasKeysDeleted())
          && term.holdsBulkWorkBack(open)) {
        // A shard that restores retries a piece only after UNAVAILABLE.
        throw Errors.retryable(
            Code.UNAVAILABLE,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "range " + rangeId + " is waiting for a flush. Check the bookies, then retry",
            FLUSH_DELAY);
      }
      // Both sides complete on the loop.
      return open.intake()
          .append(control)
          .<@Nullable T>handle((applied, failure) -> {
            if (failure instanceof StatusRuntimeException rejected) {
              throw rejected;
            }
            return failure == null ? reader.apply(open.engine()) : null;
          });
    });
  }

  /** Journals and applies updates of attributes; null if the range is not serving or is lost. */
  public CompletableFuture<@Nullable SetAttributesResponse> setAttributes(
      SetRangeAttributesRequest request) {
    return dispatcher.onLoop(() -> {
      ServingResources open = term.serving();
      if (open == null || term.holdsWritesBack(open)) {
        return CompletableFuture.completedFuture(null);
      }
      return open.intake()
          .setAttributes(request)
          .<@Nullable SetAttributesResponse>handle((response, failure) -> {
            if (failure != null
                && Errors.unwrap(failure) instanceof StatusRuntimeException rejected) {
              throw rejected;
            }
            return response;
          });
    });
  }

  public void deleteNamespace(long namespaceUid, boolean replaced) {
    withIntake(intake -> intake.deleteNamespace(namespaceUid, replaced));
  }

  /** Applies newer definitions of the namespaces that the range holds. */
  public void redefineNamespaces(Collection<NamespaceDefinition> namespaces) {
    withIntake(intake -> intake.redefineNamespaces(namespaces));
  }

  /** Runs an action on the loop if the range is serving. */
  private void withIntake(Consumer<RangeIntake> message) {
    loop.execute(() -> {
      ServingResources open = term.serving();
      if (open != null) {
        message.accept(open.intake());
      }
    });
  }

  /** See {@link RangeJournal#hold}; null when the range does not serve. */
  public @Nullable CompletableFuture<RangeRecord> hold(String archive, JournalHold hold) {
    ServingResources open = term.serving();
    return open == null ? null : open.journal().hold(archive, hold);
  }

  /** Call it in a query, which runs on the loop. Empty when the range does not serve. */
  public DiskShares diskShares() {
    ServingResources open = term.serving();
    return open == null ? new DiskShares() : open.shares();
  }

  /** See {@link RangeJournal#pin}; null when the range does not serve. */
  public RangeJournal.@Nullable Pin pin() {
    ServingResources open = term.serving();
    return open == null ? null : open.journal().pin();
  }

  /**
   * Captures a namespace at the current journal position, first applying the given definition if
   * the range has an older one.
   *
   * @param form captures the state in the wanted form
   * @return null if the range is not serving
   */
  public CompletableFuture<@Nullable CapturedNamespace> capture(
      NamespaceDefinition namespace, Function<RangeEngine, @Nullable CapturedSnapshot> form) {
    long uid = namespace.getUid();
    return readServed(engine -> isBehind(engine.reads(), namespace))
        .thenCompose(behind ->
            behind == null || !behind
                ? CompletableFuture.completedFuture(behind)
                : append(
                    JournalEntry.newBuilder()
                        .setNamespaceDefined(NamespaceDefined.newBuilder().setDefinition(namespace))
                        .build(),
                    engine -> true))
        .thenCompose(defined -> queryServed(open -> open.capture(uid, form.apply(open.engine()))))
        .thenCompose(
            captured -> dispatcher.dispatch(open -> CompletableFuture.completedFuture(captured)));
  }

  /** A restored namespace looks empty until the range has applied its definition. */
  private static boolean isBehind(EngineReads reads, NamespaceDefinition stored) {
    long revision = reads.definitionRevision(stored.getUid());
    return revision == EngineReads.UNDEFINED
        ? reads.restoredUpTo(stored.getUid()) > 0
        : revision < stored.getRevision();
  }

  /**
   * Runs a query, which may be retried and must have no side effects; null if the range is not
   * readable.
   */
  public <T> CompletableFuture<@Nullable T> read(Function<RangeEngine, T> reader) {
    return dispatcher.dispatch(open -> open.query(reader));
  }

  /**
   * Rankings with the epoch of the state that they came from. Their version is valid only in that
   * epoch, and the range may have been reopened by the time that they are sent.
   *
   * @param covered the requested namespaces whose counts the rankings reflect
   */
  public record Publication(long epoch, PublishedRankings rankings, Set<Long> covered) {}

  /**
   * The rankings of the open windows, recomputed if they are stale or too short.
   *
   * @param floors the counts below which keys may be omitted
   * @param namespaceUids the namespaces that are known to exist
   */
  public CompletableFuture<@Nullable Publication> published(
      RankingFloors floors, Set<Long> namespaceUids) {
    return dispatcher.dispatch(open -> open.publish(floors, namespaceUids));
  }

  /** As {@link #published}, for a caller that only checks that the range is readable. */
  public CompletableFuture<@Nullable Publication> publishedUnread(RankingFloors floors) {
    return dispatcher.dispatch(open -> open.publishUnread(floors));
  }

  @Override
  public CompletableFuture<@Nullable EventPage> events(EventQuery query) {
    return readServed(engine -> {
      EventPage page = engine.reads().events(query);
      meters.handedOver(page);
      return page;
    });
  }

  @Override
  public <T> CompletableFuture<@Nullable T> readAlerts(Function<EngineReads, T> reader) {
    return readServed(engine -> reader.apply(engine.reads()));
  }

  @Override
  public void listen(Runnable listener, double hitRate) {
    loop.execute(() -> eventListeners.add(listener, hitRate));
  }

  @Override
  public void unlisten(Runnable listener) {
    loop.execute(() -> eventListeners.remove(listener));
  }

  /** The range's status; null if it is not serving. */
  public CompletableFuture<@Nullable RangeStatus> status() {
    return queryServed(open ->
        open.status().setRangeId(rangeId).setOwner(shardId).setState(term.state().name()).build());
  }

  /** Updates the shard's meters, if the range is serving. */
  public CompletableFuture<?> account() {
    return queryServed(open -> {
      open.sample();
      return true;
    });
  }

  /** The namespaces that the range holds, uid and name; null when it does not serve. */
  public CompletableFuture<@Nullable Map<Long, String>> namespaces() {
    return readServed(engine -> engine.reads().namespaces());
  }

  /**
   * Captures the state for use on another thread. Completes once the journal is readable up to it;
   * null if the range is not serving.
   */
  public CompletableFuture<@Nullable CapturedRange> capture() {
    return querySettled(ServingResources::capture);
  }

  /**
   * The last applied entry (see {@link CapturedRange}). Completes once the journal is readable up
   * to it; null if the range is not serving.
   */
  public CompletableFuture<AppliedJournal.@Nullable End> applied() {
    return querySettled(ServingResources::end);
  }

  /** Reads from this term's engine; null if the range is not serving. */
  private <T> CompletableFuture<@Nullable T> readServed(Function<RangeEngine, T> reader) {
    return queryServed(open -> reader.apply(open.engine()));
  }

  private <T> CompletableFuture<@Nullable T> queryServed(Function<ServingResources, T> reader) {
    return dispatcher.onLoop(() -> {
      ServingResources open = term.serving();
      return CompletableFuture.completedFuture(open == null ? null : reader.apply(open));
    });
  }

  /** Completes once the journal is readable up to the state that the query saw. */
  private <T> CompletableFuture<@Nullable T> querySettled(Function<ServingResources, T> reader) {
    return dispatcher.onLoop(() -> {
      ServingResources open = term.serving();
      if (open == null) {
        return CompletableFuture.completedFuture(null);
      }
      T result = reader.apply(open);
      return open.journal().settle().thenApply(done -> result);
    });
  }
}
