package org.tallyring.shardserver.ownership.term;

import static com.google.common.base.Throwables.getRootCause;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.clock.RangeTime;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.layer.LabelOverflow;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.memory.StateMemory;
import org.tallyring.shardserver.memory.StateReservation;
import org.tallyring.shardserver.ownership.intake.RangeIntake;
import org.tallyring.shardserver.ownership.intake.ReadLease;
import org.tallyring.shardserver.ownership.meter.RangeState;
import org.tallyring.shardserver.ownership.meter.ShardMeters;
import org.tallyring.shardserver.quota.Quotas;
import org.tallyring.topology.window.Elapsed;
import org.tallyring.transport.call.Tasks;

/**
 * The lifecycle of one range on this shard, from following or opening its journal until it is
 * released or lost. A term is never revived; the next one is a new object. Services reach the term
 * through its {@link RangeHandle}. The term creates its {@link ServingResources} when the journal
 * is open.
 *
 * <p>Fields are confined to the range's loop, except that any thread may read {@link #state} and
 * {@link #served}. {@link #release} may be called from any thread.
 */
public final class OwnershipTerm {

  private static final Logger log = LoggerFactory.getLogger(OwnershipTerm.class);

  /** Clients retry well within this time, so an older rejection is stale. */
  private static final long RETRY_MILLIS = 2_000;

  /** A range without entries for this long journals the time, so that its state expires. */
  private static final long IDLE_MILLIS = 60_000;

  private final int rangeId;
  private final ShardContext shard;
  private final ShardClock clock;
  private final Executor loop;
  private final StateMemory memory;
  private final Quotas quotas;
  private final ShardMeters meters;
  private final Runnable onLost;
  private final StateReservation reservation;
  private final SnapshotSchedule snapshots;
  private final RangeOpening opening;
  private final QueryDispatcher dispatcher;
  private final EventListeners eventListeners = new EventListeners();

  private volatile RangeState state = RangeState.RECOVERING;

  /** When the last write was rejected because a flush is behind; 0 if it was admitted. */
  private volatile long heldBackAtMillis;

  /** Null before the journal is open. */
  private volatile @Nullable ServingResources served;

  /** Completes when the journal is open or opening has failed. */
  private CompletableFuture<Void> whenOpen = CompletableFuture.completedFuture(null);

  private volatile @Nullable String openFailure;
  private volatile RangeTime time = RangeTime.NONE;
  private volatile @Nullable LabelOverflow labelOverflow;

  OwnershipTerm(
      int rangeId, ShardContext shard, RangeExecutors executors, Quotas quotas, Runnable onLost) {
    this.rangeId = rangeId;
    this.shard = shard;
    this.clock = shard.environment().clock();
    this.loop = executors.loop();
    this.memory = shard.environment().memory();
    this.quotas = quotas;
    this.meters = shard.meters();
    this.onLost = onLost;
    this.reservation = new StateReservation(memory, shard.id(), rangeId);
    this.snapshots =
        new SnapshotSchedule(
            rangeId, shard, executors, reservation, () -> state == RangeState.SERVING);
    this.opening = new RangeOpening(rangeId, shard, executors.replayer(), reservation, snapshots);
    this.dispatcher = new QueryDispatcher(loop);
  }

  /** The current state, which can change concurrently. */
  RangeState state() {
    return state;
  }

  /** Null unless the range is serving. */
  @Nullable ServingResources serving() {
    return state == RangeState.SERVING ? served : null;
  }

  /** Dispatches queries, which can be available before and after the range serves. */
  QueryDispatcher dispatcher() {
    return dispatcher;
  }

  /** Confined to the loop. */
  EventListeners eventListeners() {
    return eventListeners;
  }

  /** The epoch; 0 while it is not known yet. */
  long epoch() {
    ServingResources open = served;
    return open == null ? 0 : open.journal().epoch();
  }

  /** Tells the journal whether a hand-off is expected. Callable from any thread. */
  public void expectHandOff(boolean expected) {
    ServingResources open = serving();
    if (open != null) {
      open.journal().expectFollower(expected);
    }
  }

  /** Whether new entries get fewer replicas than configured. */
  boolean isDegraded() {
    ServingResources open = served;
    return open != null && open.journal().health().state() == JournalHealth.State.DEGRADED;
  }

  /** Whether the range currently accepts writes. Callable from any thread. */
  boolean isWritable() {
    return state == RangeState.SERVING
        && Elapsed.atLeast(RETRY_MILLIS, heldBackAtMillis, clock.millis());
  }

  /**
   * The queries that stay available after a loss without fencing, for the next term to use until it
   * serves; null if there are none.
   */
  public @Nullable RangeQueries remainingQueries() {
    return state == RangeState.LOST ? dispatcher.target() : null;
  }

  /**
   * Reserves memory for the state before it is opened or followed.
   *
   * @param bytes the minimum needed
   * @return false if there is not enough; the term must not start then
   */
  public boolean reserve(long bytes) {
    return reservation.reserve(bytes);
  }

  /** Keeps this term from taking the range from a shard that has a later epoch. */
  public void setKnownEpoch(long epoch) {
    opening.setKnownEpoch(epoch);
  }

  /**
   * Opens the journal and starts serving. Completes when serving, or exceptionally when lost; if
   * released meanwhile, when the journal is closed again.
   *
   * @param discards see {@code HistoryRepair.pending}
   */
  public CompletableFuture<Void> open(RangeJournals journals, List<JournalEntry> discards) {
    whenOpen = serveWhenOpen(opening.open(journals, discards), Optional.empty());
    return whenOpen;
  }

  /** Starts following a range that another shard serves. An alternative to {@link #open}. */
  public void follow(RangeJournals journals) {
    state = RangeState.FOLLOWING;
    opening.follow(journals);
  }

  /** Like {@link #reserve}, for a standby; see {@link StateReservation#reserveStandby}. */
  public boolean reserveStandby(long bytes, Runnable evicted) {
    return reservation.reserveStandby(bytes, evicted);
  }

  /** Follows the range, advances once, and completes with its mapped event id filters by file. */
  public CompletableFuture<Map<Long, ByteBuffer>> standBy(RangeJournals journals) {
    follow(journals);
    return opening.advance().thenCompose(entries -> opening.loadFilters());
  }

  /**
   * Reopens a range that this shard still owns but lost for lack of bookies. An alternative to
   * {@link #open}. Until this term serves or ends, queries read the previous term's state.
   *
   * <p>That state includes every acknowledged write, so reads stay monotonic. The range's record
   * shows this shard as serving until a new segment exists, so other shards still request a
   * hand-off before taking over.
   *
   * @param before the previous term's queries
   * @return completes as {@link #open} does, or fails if no segment could be prepared
   */
  public CompletableFuture<Void> reopen(RangeJournals journals, RangeQueries before) {
    dispatcher.borrow(before);
    state = RangeState.FOLLOWING;
    opening.follow(journals);
    return opening
        .prepare()
        .handleAsync(
            (prepared, failure) -> {
              if (state != RangeState.FOLLOWING) {
                return whenOpen;
              }
              if (failure != null) {
                lost(failure);
                throw new IllegalStateException(
                    "range " + rangeId + ": cannot prepare the takeover", failure);
              }
              state = state.to(RangeState.RECOVERING);
              whenOpen = serveWhenOpen(opening.retake(before.lease()), Optional.empty());
              return whenOpen;
            },
            loop)
        .thenCompose(Function.identity());
  }

  /** Replays the owner's new entries, and completes with their number. */
  public CompletableFuture<Long> advance() {
    return opening.advance();
  }

  /** See {@link RangeOpening#historyMillis}. */
  public long historyMillis() {
    return opening.historyMillis();
  }

  /** See {@link RangeOpening#poll}. */
  public CompletableFuture<Long> poll() {
    return opening.poll();
  }

  /** Does the slow part of {@link #take} in advance. */
  public CompletableFuture<Void> prepare() {
    return opening.prepare();
  }

  /**
   * Takes over the followed journal and starts serving. Call on the loop, with no other journal
   * operation in progress. Completes as {@link #open} does.
   *
   * @param handedOff the previous owner's final state, if known
   */
  public CompletableFuture<Void> take(Optional<HandOffResult> handedOff) {
    state = state.to(RangeState.RECOVERING);
    whenOpen =
        serveWhenOpen(
            handedOff.isPresent() ? opening.takeHandedOff(handedOff.get().epoch()) : opening.take(),
            handedOff);
    return whenOpen;
  }

  private CompletableFuture<Void> serveWhenOpen(
      CompletableFuture<RangeOpening.Opened> open, Optional<HandOffResult> handedOff) {
    return open.handleAsync(
            (opened, failure) -> {
              if (failure != null) {
                lost(failure);
                throw new IllegalStateException(
                    "range " + rangeId + ": cannot open the journal", failure);
              }
              if (state != RangeState.RECOVERING) {
                // Released while it was being opened.
                return closeJournal(opened.journal());
              }
              try {
                handedOff.ifPresent(left ->
                    left.requireFound(
                        rangeId, opened.journal().epoch(), opened.engine().stats().increments()));
              } catch (IllegalStateException mismatch) {
                log.error("{}", mismatch.getMessage());
                closeJournal(opened.journal());
                lost(mismatch);
                throw mismatch;
              }

              serve(opened);
              return CompletableFuture.<Void>completedFuture(null);
            },
            loop)
        .thenCompose(Function.identity());
  }

  private void serve(RangeOpening.Opened opened) {
    RangeEngine engine = opened.engine();
    RangeJournal journal = opened.journal();
    ReadLease lease =
        new ReadLease(
            shard.leases(), rangeId, journal.epoch(), () -> append(RangeIntake::appendEmpty));
    RangeIntake intake =
        new RangeIntake(
            rangeId,
            engine,
            journal,
            new BatchValidator(shard.table()),
            clock,
            loop,
            reservation,
            quotas,
            shard.disks(),
            meters,
            lease,
            this::applied,
            this::lost);
    served = new ServingResources(opened, intake, snapshots.shares(), clock, meters);
    time = RangeTime.of(engine.time());
    labelOverflow = engine.lastLabelOverflow();
    snapshots.serve(served);
    dispatcher.begin(
        new RangeQueries(
            engine,
            journal.epoch(),
            clock,
            loop,
            journal.history().queries(),
            memory.publishedBytes() / Math.max(1, shard.table().rangeCount()),
            lease));
    reservation.serve(engine, quotas, clock.millis());
    intake.reportKeys();
    state = state.to(RangeState.SERVING);
    shard.notifier().signal();
    eventListeners.attend(engine);
    log.debug(
        "range {}: serving at epoch {}, {} keys", rangeId, journal.epoch(), engine.stats().keys());
  }

  /** Appends on the loop, and fails if the range is not serving. */
  CompletableFuture<Void> append(Function<RangeIntake, CompletableFuture<Void>> append) {
    return dispatcher.onLoop(() -> {
      ServingResources open = serving();
      return open == null
          ? CompletableFuture.failedFuture(
              new JournalLostException("range " + rangeId + " is not serving"))
          : append.apply(open.intake());
    });
  }

  RangeTime time() {
    return time;
  }

  @Nullable LabelOverflow labelOverflow() {
    return labelOverflow;
  }

  private void applied(Position position, JournalEntry entry) {
    ServingResources open = Objects.requireNonNull(served, "served");
    RangeEngine engine = open.engine();
    open.applied(position);
    time = RangeTime.of(engine.time());
    labelOverflow = engine.lastLabelOverflow();
    if (entry.hasTimeReturned()) {
      // Idle namespaces follow with a clock entry.
      maintain();
    }
    reservation.applied(engine, entry, clock.millis());
    eventListeners.wake(engine.reads().eventCount());
    shard.notifier().signal();
    snapshots.applied(open, entry);
  }

  /** Whether writes must wait for a flush. On the loop. */
  boolean holdsWritesBack(ServingResources open) {
    boolean holds = snapshots.holdsWritesBack(open);
    heldBackAtMillis = holds ? clock.millis() : 0;
    return holds;
  }

  /** Whether a restore or a deletion of keys must wait for a flush. On the loop. */
  boolean holdsBulkWorkBack(ServingResources open) {
    return snapshots.holdsBulkWorkBack(open);
  }

  /** Continues expiry, erasures and flushes, and deletes obsolete ledgers. From any thread. */
  public void maintain() {
    loop.execute(() -> {
      ServingResources open = serving();
      if (open != null && open.journal().health().state() == JournalHealth.State.LOST) {
        // Background work can lose the journal of an idle range. Backups and verifications
        // would then fail until an append ends the term.
        var _ = open.intake().appendEmpty();
      } else if (open != null) {
        // Journal time too, because the clock may be behind.
        open.journal()
            .rewind(Math.max(clock.millis(), time.millis()) + ShardClock.TOLERATED_MILLIS);
        open.journal().cleanUp();
        open.intake().reportKeys();
        open.intake().retryDefinitions();
        reservation.measure(open.engine(), clock.millis());
        open.intake().returnTimeIfDue();
        if (memory.isUnderPressure()
            || !open.engine().time().aheadUids().isEmpty()
            || clock.millis() - time.millis() >= IDLE_MILLIS) {
          open.intake().advanceTime();
        }
        if (open.journal().allowedFormat() > open.engine().history().format()
            && (memory.isUnderPressure()
                || open.engine().stats().size().bytes() >= memory.headBytes())) {
          // Only an entry switches to the newer format, which can flush more.
          var _ = open.intake().appendEmpty();
        }
        snapshots.maintain(open);
      }
    });
  }

  /**
   * Stops admitting writes, finishes those in flight and closes the journal, or stops following it.
   *
   * @return the state that the next owner must match; empty if the range was not serving or was
   *     lost meanwhile
   */
  public CompletableFuture<Optional<HandOffResult>> release() {
    CompletableFuture<Optional<HandOffResult>> released = new CompletableFuture<>();
    loop.execute(() -> {
      ServingResources open = serving();
      if (open != null) {
        finishServing(open, released);
      } else {
        abortOpening(released);
      }
    });
    return released;
  }

  private void finishServing(
      ServingResources open, CompletableFuture<Optional<HandOffResult>> released) {
    state = state.to(RangeState.HANDING_OFF);
    long stoppedAtMillis = clock.millis();
    dispatcher.end();
    eventListeners.wake();
    open.journal().expectClose();
    open.intake()
        .drained()
        .thenCompose(drained -> open.journal().close())
        .whenCompleteAsync(
            Tasks.guarded(
                (closed, failure) -> {
                  boolean closedCleanly = state == RangeState.HANDING_OFF && failure == null;
                  if (state == RangeState.HANDING_OFF) {
                    open.accounts().raiseCounters();
                    state = state.to(RangeState.RELEASED);
                  }
                  releaseResources();
                  released.complete(
                      closedCleanly
                          ? Optional.of(
                              new HandOffResult(
                                  open.journal().epoch(),
                                  open.engine().stats().increments(),
                                  Math.max(0, clock.millis() - stoppedAtMillis)))
                          : Optional.empty());
                },
                failure -> released.complete(Optional.empty())),
            loop);
  }

  private void abortOpening(CompletableFuture<Optional<HandOffResult>> released) {
    stopFollowing();
    dispatcher.end();
    releaseResources();
    if (state.next().contains(RangeState.RELEASED)) {
      state = state.to(RangeState.RELEASED);
    }
    whenOpen.whenComplete((done, failure) -> released.complete(Optional.empty()));
  }

  /** Why the range did not open; null unless that ended the term. */
  public @Nullable String openFailure() {
    return openFailure;
  }

  /** Ends the term unless it has already ended. Call on the loop. */
  public void lost(Throwable cause) {
    if (!state.next().contains(RangeState.LOST)) {
      return;
    }
    meters.lost();
    ServingResources open = served;
    boolean wasOpening = state == RangeState.FOLLOWING || state == RangeState.RECOVERING;
    if (wasOpening && !JournalLostException.isFenced(cause)) {
      openFailure = getRootCause(cause).toString();
    }
    if (state == RangeState.RECOVERING && openFailure != null) {
      log.warn(
          "range {}: cannot open its journal, and retries; if this lasts, see `tally status`. Restore a backup only if `tally bookies` shows that its data is gone ({})",
          rangeId,
          getRootCause(cause).toString());
    } else if (wasOpening || cause instanceof JournalLostException) {
      log.info("range {}: lost in state {} ({})", rangeId, state, getRootCause(cause).toString());
      if (open != null) {
        // Report the counters before the engine is dropped.
        open.accounts().raiseCounters();
      }
    } else {
      log.error("range {}: lost in state {} after an unexpected error", rangeId, state, cause);
    }
    stopFollowing();
    releaseResources();
    RangeState end = JournalLostException.isFenced(cause) ? RangeState.FENCED : RangeState.LOST;
    state = state.to(state.next().contains(end) ? end : RangeState.LOST);
    if (end == RangeState.FENCED || !(wasOpening || cause instanceof JournalLostException)) {
      dispatcher.end();
    }
    eventListeners.wake();
    if (open != null) {
      closeJournal(open.journal());
    }
    onLost.run();
  }

  /** Releases the state's memory reservation and key quotas. */
  private void releaseResources() {
    reservation.end();
    shard.notifier().signal();
    ServingResources open = served;
    if (open != null) {
      quotas.release(open.engine());
      open.accounts().close();
    }
  }

  private void stopFollowing() {
    if (state == RangeState.FOLLOWING) {
      opening.stop();
    }
  }

  /** Never fails: the next owner recovers a journal that is left open. */
  private CompletableFuture<Void> closeJournal(RangeJournal open) {
    return open.close()
        .exceptionally(failure -> {
          log.info(
              "range {}: cannot close the journal ({})", rangeId, getRootCause(failure).toString());
          return null;
        });
  }
}
