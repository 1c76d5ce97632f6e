package org.tallyring.shardserver.ownership;

import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.journal.JournalHealth;
import org.tallyring.shardserver.journal.JournalLostException;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.journal.RangeJournals;
import org.tallyring.shardserver.ownership.memory.StateMemory;
import org.tallyring.shardserver.ownership.memory.StateReservation;
import org.tallyring.shardserver.ownership.quota.Quotas;
import org.tallyring.topology.range.RangeTable;
import org.tallyring.topology.window.Elapsed;

/**
 * The life of one range on this shard: from following or taking its journal to giving it up or
 * losing it. A lost or released range is never revived; the next tenure is another object.
 *
 * <p>The fields belong to the range's loop, but for {@link #state} and {@link #served}, which
 * anybody may look at. {@link #release} may be called from any thread.
 */
final class OwnershipTerm {

  private static final Logger log = LoggerFactory.getLogger(OwnershipTerm.class);

  /** Clients retry well within this time, so an older rejection says nothing about now. */
  private static final long RETRY_MILLIS = 2_000;

  private final int rangeId;
  private final RangeTable table;
  private final InstantSource clock;
  private final Executor loop;
  private final StateMemory memory;
  private final Quotas quotas;
  private final ShardMeters meters;
  private final ChangeNotifier news;
  private final Runnable onLost;
  private final StateReservation held;
  private final SnapshotSchedule snapshots;
  private final RangeOpening opening;
  private final QueryDispatcher questions;
  private final EventListeners eventListeners = new EventListeners();

  private volatile RangeState state = RangeState.RECOVERING;

  /** When the last write was rejected because a flush is behind; 0 if it was admitted. */
  private volatile long heldBackAtMillis;

  /** Null before the journal is open. */
  private volatile @Nullable ServedRange served;

  /** Completes when the journal is open, or will not be. */
  private CompletableFuture<Void> whenOpen = CompletableFuture.completedFuture(null);

  /** Neither opened nor followed yet. */
  OwnershipTerm(
      int rangeId,
      String shardId,
      RangeTable table,
      RangeSettings settings,
      InstantSource clock,
      Executor loop,
      Executor replayer,
      SnapshotThrottle snapshotTurns,
      StateMemory memory,
      Quotas quotas,
      ShardMeters meters,
      ChangeNotifier news,
      Runnable onLost) {
    this.rangeId = rangeId;
    this.table = table;
    this.clock = clock;
    this.loop = loop;
    this.memory = memory;
    this.quotas = quotas;
    this.meters = meters;
    this.news = news;
    this.onLost = onLost;
    this.held = new StateReservation(memory, shardId, rangeId);
    this.snapshots =
        new SnapshotSchedule(
            rangeId,
            settings,
            clock,
            loop,
            snapshotTurns,
            memory,
            meters,
            () -> state == RangeState.SERVING);
    this.opening = new RangeOpening(rangeId, shardId, clock, replayer, held, snapshots);
    this.questions = new QueryDispatcher(loop);
  }

  /** The present state; a moment later it can be another. */
  RangeState state() {
    return state;
  }

  /** What is served; null before and after. */
  @Nullable ServedRange serving() {
    return state == RangeState.SERVING ? served : null;
  }

  /** What is asked of the range; it may have answers before it serves, and after. */
  QueryDispatcher questions() {
    return questions;
  }

  /** Who is woken by events. Belongs to the loop. */
  EventListeners eventListeners() {
    return eventListeners;
  }

  /** The epoch; 0 while it is not known yet. */
  long epoch() {
    ServedRange open = served;
    return open == null ? 0 : open.journal().epoch();
  }

  /** Says whether the range is to be handed off. From any thread. */
  void expectHandOff(boolean expected) {
    ServedRange open = serving();
    if (open != null) {
      open.journal().expectFollower(expected);
    }
  }

  /** Whether new entries get fewer copies than there should be. */
  boolean isDegraded() {
    ServedRange open = served;
    return open != null && open.journal().health().state() == JournalHealth.State.DEGRADED;
  }

  /** Whether the range takes writes at the moment. From any thread. */
  boolean isWritable() {
    return state == RangeState.SERVING
        && Elapsed.atLeast(RETRY_MILLIS, heldBackAtMillis, clock.millis());
  }

  /**
   * The questions that go on being answered after a loss that nobody else caused, for the next
   * tenure to answer until it serves; null when there are none.
   */
  @Nullable RangeQueries queriesLeft() {
    return state == RangeState.LOST ? questions.present() : null;
  }

  /**
   * Takes room for the state before it is opened or followed.
   *
   * @param bytes what it needs, at least
   * @return whether there is so much; if not, this tenure must not begin
   */
  boolean reserve(long bytes) {
    return held.reserve(bytes);
  }

  /**
   * Takes the journal and serves. Completes when serving, or exceptionally when lost; if released
   * meanwhile, when the journal is closed again.
   *
   * @param discards see {@link HistoryRepair#pending}
   */
  CompletableFuture<Void> open(RangeJournals journals, List<JournalEntry> discards) {
    whenOpen = serveWhenOpen(opening.open(journals, discards), Optional.empty());
    return whenOpen;
  }

  /** Begins as one that another shard serves; in place of {@link #open}. */
  void follow(RangeJournals journals) {
    state = RangeState.FOLLOWING;
    opening.follow(journals);
  }

  /**
   * Takes the journal again of a range that this shard had, lost for want of bookies and has not
   * ceased to own; in place of {@link #open}. Until it serves, or ends, what the tenure before had
   * applied is answered from.
   *
   * <p>That is all that was ever acknowledged, so no read goes back. The record keeps saying that
   * this shard serves the range until a new segment is there to name in it: so nobody takes the
   * range without asking this shard first, just as if it had never stopped taking increments.
   *
   * @param before the questions to the tenure before
   * @return completes as {@link #open} does, or fails when no segment could be prepared
   */
  CompletableFuture<Void> reopen(RangeJournals journals, RangeQueries before) {
    questions.borrow(before);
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
              whenOpen = serveWhenOpen(opening.takeHandedOff(), Optional.empty());
              return whenOpen;
            },
            loop)
        .thenCompose(Function.identity());
  }

  /** Replays what the owner has appended since; completes with how many entries that were. */
  CompletableFuture<Long> advance() {
    return opening.advance();
  }

  /** Makes beforehand what {@link #take} would have to wait for. */
  CompletableFuture<Void> prepare() {
    return opening.prepare();
  }

  /**
   * Takes the journal that was followed, and serves. On the loop, while nothing else is asked of
   * the journal. Completes as {@link #open} does.
   *
   * @param handedOff what the owner before left, if that is known
   */
  CompletableFuture<Void> take(Optional<HandOffResult> handedOff) {
    state = state.to(RangeState.RECOVERING);
    whenOpen =
        serveWhenOpen(handedOff.isPresent() ? opening.takeHandedOff() : opening.take(), handedOff);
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
                handedOff.ifPresent(
                    left ->
                        left.requireFound(
                            rangeId, opened.journal().epoch(), opened.engine().increments()));
              } catch (IllegalStateException defect) {
                log.error("{}", defect.getMessage());
                closeJournal(opened.journal());
                lost(defect);
                throw defect;
              }
              if (!opened.journal().historyFiles().containsAll(opened.engine().history().files())) {
                // The next attempt starts from the newest snapshot.
                IllegalStateException outdated =
                    new IllegalStateException(
                        "range "
                            + rangeId
                            + ": the owner deleted history files while this shard was catching up");
                closeJournal(opened.journal());
                lost(outdated);
                throw outdated;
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
    RangeIntake intake =
        new RangeIntake(
            rangeId,
            engine,
            journal,
            new BatchValidator(table),
            clock,
            loop,
            memory,
            quotas,
            meters,
            this::applied,
            this::lost);
    served = new ServedRange(opened, intake, clock, meters);
    snapshots.serve(served);
    questions.begin(
        new RangeQueries(
            engine,
            journal.epoch(),
            clock,
            loop,
            journal.history().queries(),
            memory.publishedBytes() / Math.max(1, table.rangeCount())));
    held.look(engine, clock.millis());
    state = state.to(RangeState.SERVING);
    news.tell();
    eventListeners.attend(engine);
    log.debug("range {}: serving at epoch {}, {} keys", rangeId, journal.epoch(), engine.keys());
  }

  private void applied(Position position, JournalEntry entry) {
    ServedRange open = Objects.requireNonNull(served, "served");
    RangeEngine engine = open.engine();
    open.applied(position);
    if (entry.hasNamespaceRestored() || entry.hasKeysDeleted()) {
      held.look(engine, clock.millis());
    } else {
      held.applied(engine, clock.millis());
    }
    eventListeners.wake(engine.eventsSoFar());
    news.tell();
    snapshots.applied(open, entry);
  }

  /** Whether writes must wait for a flush. On the loop. */
  boolean holdsWritesBack(ServedRange open) {
    boolean holds = snapshots.holdsWritesBack(open);
    heldBackAtMillis = holds ? clock.millis() : 0;
    return holds;
  }

  /** Whether a restore must wait for a flush. On the loop. */
  boolean holdsRestoreBack(ServedRange open) {
    return snapshots.holdsRestoreBack(open);
  }

  /** Continues erasures and failed flushes, and deletes obsolete ledgers. From any thread. */
  void maintain() {
    loop.execute(
        () -> {
          ServedRange open = serving();
          if (open != null) {
            open.journal().cleanUp();
            snapshots.maintain(open);
          }
        });
  }

  /**
   * Takes nothing new, finishes what is in flight, closes the journal; or stops following it.
   *
   * @return what the next owner has to find; empty if the range did not serve or was lost meanwhile
   */
  CompletableFuture<Optional<HandOffResult>> release() {
    CompletableFuture<Optional<HandOffResult>> released = new CompletableFuture<>();
    loop.execute(
        () -> {
          ServedRange open = serving();
          if (open != null) {
            finishServing(open, released);
          } else {
            giveUpBeginning(released);
          }
        });
    return released;
  }

  private void finishServing(
      ServedRange open, CompletableFuture<Optional<HandOffResult>> released) {
    state = state.to(RangeState.HANDING_OFF);
    long stoppedAtMillis = clock.millis();
    questions.end();
    eventListeners.wake();
    open.journal().expectClose();
    open.intake()
        .drained()
        .thenCompose(drained -> open.journal().close())
        .whenCompleteAsync(
            (closed, failure) -> {
              boolean whole = state == RangeState.HANDING_OFF && failure == null;
              if (state == RangeState.HANDING_OFF) {
                open.countAccounts();
                state = state.to(RangeState.RELEASED);
              }
              endHolding();
              released.complete(
                  whole
                      ? Optional.of(
                          new HandOffResult(
                              open.journal().epoch(),
                              open.engine().increments(),
                              Math.max(0, clock.millis() - stoppedAtMillis)))
                      : Optional.empty());
            },
            loop);
  }

  private void giveUpBeginning(CompletableFuture<Optional<HandOffResult>> released) {
    stopFollowing();
    questions.end();
    endHolding();
    if (state.next().contains(RangeState.RELEASED)) {
      state = state.to(RangeState.RELEASED);
    }
    whenOpen.whenComplete((done, failure) -> released.complete(Optional.empty()));
  }

  /** Ends the tenure, if it has not ended. On the loop. */
  void lost(Throwable cause) {
    if (!state.next().contains(RangeState.LOST)) {
      return;
    }
    meters.lost();
    ServedRange open = served;
    boolean began = state == RangeState.FOLLOWING || state == RangeState.RECOVERING;
    if (began || cause instanceof JournalLostException) {
      log.info("range {}: lost in state {} ({})", rangeId, state, rootMessage(cause));
      if (open != null) {
        // Before the engine is let go.
        open.countAccounts();
      }
    } else {
      log.error("range {}: lost in state {} after an unexpected error", rangeId, state, cause);
    }
    stopFollowing();
    endHolding();
    RangeState end = JournalLostException.isFenced(cause) ? RangeState.FENCED : RangeState.LOST;
    state = state.to(state.next().contains(end) ? end : RangeState.LOST);
    if (end == RangeState.FENCED || !(began || cause instanceof JournalLostException)) {
      questions.end();
    }
    eventListeners.wake();
    if (open != null) {
      closeJournal(open.journal());
    }
    onLost.run();
  }

  /** The state takes nothing from anybody any more. */
  private void endHolding() {
    held.end();
    news.tell();
    ServedRange open = served;
    if (open != null) {
      quotas.letGo(open.engine());
    }
  }

  private void stopFollowing() {
    if (state == RangeState.FOLLOWING) {
      opening.stop();
    }
  }

  /** Completes in any case: what is not closed is recovered by the next owner. */
  private CompletableFuture<Void> closeJournal(RangeJournal open) {
    return open.close()
        .exceptionally(
            failure -> {
              log.info("range {}: cannot close the journal ({})", rangeId, rootMessage(failure));
              return null;
            });
  }

  private static String rootMessage(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.toString();
  }
}
