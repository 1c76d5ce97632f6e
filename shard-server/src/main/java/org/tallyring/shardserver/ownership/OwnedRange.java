package org.tallyring.shardserver.ownership;

import io.grpc.Status.Code;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RangeStatus;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.journal.RangeJournal;
import org.tallyring.shardserver.ownership.memory.InFlightBudget;
import org.tallyring.shardserver.ownership.memory.StateMemory;
import org.tallyring.shardserver.ownership.quota.Quota;
import org.tallyring.shardserver.ownership.quota.Quotas;
import org.tallyring.topology.range.RangeTable;

/**
 * A range that this shard has, as its services see it: what they send into it and ask of it. How
 * the shard came by it, and how that ends, is its {@link OwnershipTerm}.
 *
 * <p>Methods may be called from any thread and do their work on the range's loop.
 */
public final class OwnedRange implements EventSource {
  private static final Duration FLUSH_DELAY = Duration.ofMillis(100);

  private final int rangeId;
  private final String shardId;
  private final Executor loop;
  private final InFlightBudget budget;
  private final StateMemory memory;
  private final Quotas quotas;
  private final ShardMeters meters;
  private final OwnershipTerm tenure;
  private final QueryDispatcher questions;
  private final EventListeners eventListeners;

  /** A range whose tenure has yet to begin. */
  OwnedRange(
      int rangeId,
      String shardId,
      RangeTable table,
      RangeSettings settings,
      InstantSource clock,
      Executor loop,
      Executor replayer,
      SnapshotThrottle snapshotTurns,
      InFlightBudget budget,
      StateMemory memory,
      Quotas quotas,
      ShardMeters meters,
      ChangeNotifier news,
      Consumer<OwnedRange> onLost) {
    this.rangeId = rangeId;
    this.shardId = shardId;
    this.loop = loop;
    this.budget = budget;
    this.memory = memory;
    this.quotas = quotas;
    this.meters = meters;
    this.tenure =
        new OwnershipTerm(
            rangeId,
            shardId,
            table,
            settings,
            clock,
            loop,
            replayer,
            snapshotTurns,
            memory,
            quotas,
            meters,
            news,
            () -> onLost.accept(this));
    this.questions = tenure.questions();
    this.eventListeners = tenure.eventListeners();
  }

  /** The life of the range on this shard. */
  OwnershipTerm tenure() {
    return tenure;
  }

  /** The range's number. */
  public int rangeId() {
    return rangeId;
  }

  /** The present state; a moment later it can be another. */
  public RangeState state() {
    return tenure.state();
  }

  /** The epoch of this tenure; 0 while it is not known yet. */
  public long epoch() {
    return tenure.epoch();
  }

  /**
   * The epoch of the tenure that is read from, which every answer names: the one before while this
   * one does not serve yet. Once nothing is answered any more it is this one's, since an answer may
   * be on its way; 0 if there was none.
   */
  public long readEpoch() {
    RangeQueries open = questions.present();
    return open == null ? epoch() : open.epoch();
  }

  /** Whether new entries get fewer copies than there should be. */
  public boolean isDegraded() {
    return tenure.isDegraded();
  }

  /** Whether the range takes writes at the moment. */
  public boolean isWritable() {
    return tenure.isWritable() && memory.takesIncrements();
  }

  /**
   * Sends a batch in. It counts towards the shard's bytes in flight from here to its answer: were
   * it admitted only on the loop, what waits there for its turn would have no bound.
   */
  public void submit(Submission submission) {
    if (!memory.takesIncrements()) {
      meters.counting(submission).answer(BatchResponses.outOfMemory());
      sendIn(RangeIntake::letTimePass);
      return;
    }
    int bytes = submission.bytes();
    NamespaceDefinition namespace = submission.namespace();
    Quota quota = quotas.of(namespace);
    long ofNamespace = quota.takeBytes(namespace.getLimits(), bytes);
    if (ofNamespace == 0) {
      meters.counting(submission).answer(BatchResponses.tooManyBytes(namespace));
      return;
    }
    if (!budget.tryTake(bytes, ofNamespace)) {
      quota.giveBackBytes(bytes);
      meters.counting(submission).answer(BatchResponses.overloaded());
      return;
    }
    Submission counted =
        meters
            .counting(submission)
            .beforeAnswer(
                () -> {
                  budget.giveBack(bytes);
                  quota.giveBackBytes(bytes);
                });
    loop.execute(
        () -> {
          ServedRange open = tenure.serving();
          if (open == null) {
            counted.answer(BatchResponses.recovering(rangeId));
          } else if (tenure.holdsWritesBack(open)) {
            counted.answer(BatchResponses.flushing(rangeId));
          } else {
            open.intake().submit(counted);
          }
        });
  }

  /**
   * Journals an entry that is no batch and reads from the engine when it is applied; null when the
   * range does not serve, or no more. A piece of a snapshot is rejected while new keys are, and
   * while the head waits for a flush.
   */
  public <T> CompletableFuture<@Nullable T> append(
      JournalEntry control, Function<RangeEngine, T> question) {
    if (control.hasNamespaceRestored() && !memory.takesNewKeys()) {
      return CompletableFuture.failedFuture(
          Errors.of(
              Code.RESOURCE_EXHAUSTED,
              ErrorReason.ERROR_REASON_TOO_MANY_KEYS,
              "cannot restore the snapshot while new keys are rejected: " + memory.fill()));
    }
    CompletableFuture<@Nullable T> answer = new CompletableFuture<>();
    loop.execute(
        () -> {
          ServedRange open = tenure.serving();
          if (open == null) {
            answer.complete(null);
            return;
          }
          if (control.hasNamespaceRestored() && tenure.holdsRestoreBack(open)) {
            // Earlier releases retry a piece only after UNAVAILABLE.
            answer.completeExceptionally(
                Errors.retryable(
                    Code.UNAVAILABLE,
                    ErrorReason.ERROR_REASON_OVERLOADED,
                    "range " + rangeId + " is waiting for a flush. Check the bookies, then retry",
                    FLUSH_DELAY));
            return;
          }
          // Both sides complete on the loop.
          open.intake()
              .append(control)
              .whenComplete(
                  (applied, failure) -> {
                    try {
                      answer.complete(failure == null ? question.apply(open.engine()) : null);
                    } catch (RuntimeException | Error defect) {
                      answer.completeExceptionally(defect);
                    }
                  });
        });
    return answer;
  }

  /** Ends a namespace in this range. */
  void deleteNamespace(long namespaceUid) {
    sendIn(intake -> intake.deleteNamespace(namespaceUid));
  }

  /** Makes newer definitions of the namespaces that the range holds take effect. */
  void redefineNamespaces(Collection<NamespaceDefinition> namespaces) {
    sendIn(intake -> intake.redefineNamespaces(namespaces));
  }

  /** Does something with the intake, if the range serves. */
  private void sendIn(Consumer<RangeIntake> message) {
    loop.execute(
        () -> {
          ServedRange open = tenure.serving();
          if (open != null) {
            message.accept(open.intake());
          }
        });
  }

  /** See {@link RangeJournal#pin}; null when the range does not serve. */
  public RangeJournal.@Nullable Pin pin() {
    ServedRange open = tenure.serving();
    return open == null ? null : open.journal().pin();
  }

  /**
   * Cuts a namespace at the present place of the journal, first making a definition of it take
   * effect if the range holds an older one.
   *
   * @param maxChunkBytes how large a chunk may be
   * @return null when the range does not serve
   */
  public CompletableFuture<@Nullable NamespaceCut> cut(
      NamespaceDefinition namespace, int maxChunkBytes) {
    long uid = namespace.getUid();
    return readServed(engine -> engine.definitionRevision(uid))
        .thenCompose(
            revision ->
                revision == null
                        || revision == RangeEngine.UNDEFINED
                        || revision >= namespace.getRevision()
                    ? CompletableFuture.completedFuture(revision)
                    : append(
                        JournalEntry.newBuilder()
                            .setNamespaceDefined(
                                NamespaceDefined.newBuilder().setDefinition(namespace))
                            .build(),
                        engine -> engine.definitionRevision(uid)))
        .thenCompose(revision -> askServed(open -> open.cut(uid, maxChunkBytes)));
  }

  /**
   * Runs a query, which may be repeated and must have no side effects; null when the range answers
   * nothing.
   */
  public <T> CompletableFuture<@Nullable T> read(Function<RangeEngine, T> question) {
    return questions.ask(open -> open.ask(question));
  }

  /**
   * The rankings of the open windows, computed anew if they are due or hold less than is needed.
   *
   * @param floors below which counts keys may be left out
   */
  public CompletableFuture<@Nullable PublishedRankings> published(RankingFloors floors) {
    return questions.ask(open -> CompletableFuture.completedFuture(open.published(floors)));
  }

  @Override
  public CompletableFuture<@Nullable EventPage> events(EventQuery query) {
    return readServed(
        engine -> {
          EventPage page = engine.events(query);
          meters.handedOver(page);
          return page;
        });
  }

  @Override
  public void listen(Runnable listener, double hitRate) {
    loop.execute(() -> eventListeners.add(listener, hitRate));
  }

  @Override
  public void unlisten(Runnable listener) {
    loop.execute(() -> eventListeners.remove(listener));
  }

  /** How the range is; null when it does not serve. */
  public CompletableFuture<@Nullable RangeStatus> status() {
    return askServed(
        open ->
            open.status()
                .setRangeId(rangeId)
                .setOwner(shardId)
                .setState(tenure.state().name())
                .build());
  }

  /** What the metrics hold; the meters are told what they counted. Null when it does not serve. */
  CompletableFuture<RangeAccounts.@Nullable Balance> account() {
    return askServed(ServedRange::balance);
  }

  /** The namespaces that the range holds, uid and name; null when it does not serve. */
  CompletableFuture<@Nullable Map<Long, String>> namespaces() {
    return readServed(RangeEngine::namespaces);
  }

  /**
   * The state as it is, to be looked at elsewhere when the journal can be read up to it; null when
   * the range does not serve.
   */
  CompletableFuture<@Nullable RangeCut> cut() {
    return askSettled(ServedRange::cut);
  }

  /**
   * The last entry that was applied, as {@link RangeCut} says, when the journal can be read up to
   * it; null when the range does not serve.
   */
  CompletableFuture<@Nullable Position> applied() {
    return askSettled(ServedRange::applied);
  }

  /** Reads from the engine of this tenure; null when it does not serve. */
  private <T> CompletableFuture<@Nullable T> readServed(Function<RangeEngine, T> question) {
    return askServed(open -> question.apply(open.engine()));
  }

  private <T> CompletableFuture<@Nullable T> askServed(Function<ServedRange, T> question) {
    return questions.onLoop(
        () -> {
          ServedRange open = tenure.serving();
          return CompletableFuture.completedFuture(open == null ? null : question.apply(open));
        });
  }

  /** Answers when the journal can be read up to what the answer says. */
  private <T> CompletableFuture<@Nullable T> askSettled(Function<ServedRange, T> question) {
    return questions.onLoop(
        () -> {
          ServedRange open = tenure.serving();
          if (open == null) {
            return CompletableFuture.completedFuture(null);
          }
          T answer = question.apply(open);
          return open.journal().settle().thenApply(done -> answer);
        });
  }
}
