package org.tallyring.client.recording;

import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.client.topology.ClusterTopology;
import org.tallyring.proto.internal.v1.EncodedStreamRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RangeOwnership;
import org.tallyring.proto.v1.RecordStreamResponse;

/**
 * Delivers the batches of one range to its owner, in order and exactly once. Confined to the loop,
 * except for its intake.
 *
 * <p>Exactly-once delivery rests on sequence numbers; see {@link NumberedBatches}. The lane routes
 * the batches and interprets the responses. {@link LaneFailures} handles deadlines.
 *
 * <h2>Rejections</h2>
 *
 * <p>After a rejection, the range also rejects all later batches on the stream, with a sequence gap
 * or, in a session that it has not seen yet, as expired. So a rejection stops sending. Once all
 * batches in flight have a response, the lane acts only on the first batch's rejection and resends
 * the rest. A gap or an expired session is trusted only for an attempt that was sent with nothing
 * else in flight, because otherwise an earlier rejection may have caused it. "Applied" and
 * "duplicate" are facts about the range, and are trusted from any stream.
 *
 * <h2>Probing a recovering range</h2>
 *
 * <p>A recovering range rejects every batch, and each rejection slows its recovery. After a shard
 * dies, the lanes of all its ranges retry at once. Each therefore sends only its first batch, with
 * backoff, until that gets a response. The backoff costs little, because a topology update ends the
 * wait when the range is served.
 */
final class Lane {

  private final int rangeId;
  private final RecordingSettings settings;
  private final EventLoop loop;
  private final ShardStreams streams;
  private final Results results;

  private final RecordingCounts counts;
  private final RetryTimer retries;
  private final Intake intake;

  /** The batches between the intake and the loop. */
  private final Queue<Batch> sealed = new ConcurrentLinkedQueue<>();

  private final NumberedBatches batches;
  private final LaneFailures failures;
  private final OwnerResolver owner;
  private final ValueOrder valueOrder;
  private final CountedPositions counted = new CountedPositions();

  private LaneState state = LaneState.FLOWING;
  private volatile @Nullable ShardStream stream;

  /** The range's ownership in the last topology. A change ends a wait. */
  private @Nullable RangeOwnership ownership;

  /** Whether only the first batch is sent, to test whether the range accepts writes. */
  private boolean probing;

  private boolean blocked;
  private long blockedSince;

  /** When a batch was last acknowledged, or the lane last became busy. */
  private long progressAt;

  /** Whether the lane has no queued or in-flight batches. Read by other threads. */
  private volatile boolean idle = true;

  /**
   * Whether sealed batches are queued, so that sealing another gains nothing. Read by other
   * threads.
   */
  private volatile boolean backedUp;

  Lane(
      int rangeId,
      RecordingSettings settings,
      EventLoop loop,
      ShardStreams streams,
      Results results,
      Supplier<@Nullable ClusterTopology> topology,
      RecordingCounts counts,
      RandomGenerator random) {
    this.rangeId = rangeId;
    this.settings = settings;
    this.loop = loop;
    this.streams = streams;
    this.results = results;

    this.counts = counts;
    retries = new RetryTimer(loop, random);
    intake = new Intake(loop::nanoTime, this::enqueue);
    batches = new NumberedBatches(random, results::release);
    failures = new LaneFailures(rangeId, batches, results);
    owner = new OwnerResolver(rangeId, topology);
    valueOrder = new ValueOrder(loop.nanoTime());
  }

  Intake intake() {
    return intake;
  }

  /** Whether a batch that is sealed now would have to queue. */
  boolean isBackedUp() {
    return backedUp;
  }

  /** Whether batches have waited for {@link RecordingSettings#STALLED_AFTER} without progress. */
  boolean isStalled(long now) {
    return !batches.isEmpty() && now - progressAt >= RecordingSettings.STALLED_AFTER.toNanos();
  }

  private void publishLoad() {
    idle = batches.isEmpty();
    backedUp = batches.hasUnsent();
  }

  /** The batches whose callers still wait. */
  List<Batch> unsettled() {
    List<Batch> unsettled = new ArrayList<>(batches.sent());
    unsettled.removeIf(batch -> batch.timedOut);
    unsettled.addAll(batches.unsent());
    return unsettled;
  }

  private void enqueue(Batch batch) {
    results.hold(batch);
    sealed.add(batch);
    loop.execute(this::accept);
  }

  private void accept() {
    Batch batch = sealed.poll();
    if (batch == null || failures.rejectIfStopped(batch)) {
      return;
    }
    if (batches.isEmpty()) {
      progressAt = loop.nanoTime();
    }
    batches.add(batch);
    pump();
    publishLoad();
  }

  /** Sends as many batches as the state, the in-flight limit and flow control allow. */
  private void pump() {
    while (state == LaneState.FLOWING) {
      failures.dropAbandoned();
      if (!batches.hasNext() || (probing && batches.hasSentSinceRewind())) {
        return;
      }
      ShardStream open = stream == null ? attach() : stream;
      if (open == null) {
        return;
      }
      if (!open.isReady()) {
        if (!blocked) {
          blocked = true;
          blockedSince = loop.nanoTime();
        }
        return;
      }
      blocked = false;
      if (batches.claimNext()) {
        send(open, batches.next(loop.nanoTime()));
      }
    }
  }

  private void send(ShardStream open, Batch batch) {
    if (batch.sentBefore) {
      counts.repeatedBatch();
    }
    batch.sentBefore = true;
    batch.leading = batches.pending() == 0;
    batch.rejection = null;
    batch.pendingOn = open;
    batch.pendingSince = loop.nanoTime();
    // Rows with source positions are deduplicated in any session, and may wait for memory in this
    // one.
    boolean rejectionIsFinal = batch.inDoubt && !batch.columns.hasSourcePositions();
    open.send(
        EncodedStreamRequest.newBuilder()
            .setSessionId(batches.session())
            .setBatch(
                batch.columns.encode(
                    settings.namespace(),
                    rangeId,
                    batch.sequence,
                    rejectionIsFinal,
                    valueOrder.ageMillis(batch, batches.sent(), batch.pendingSince),
                    counted))
            .build(),
        batch);
  }

  /** Attaches the lane to the owner's stream. Returns null and backs off if no owner is known. */
  private @Nullable ShardStream attach() {
    Route next = owner.take();
    if (next == null) {
      await(null);
      return null;
    }
    stream = streams.to(next.address());
    return stream;
  }

  void onResponse(ShardStream from, RecordStreamResponse response) {
    Batch batch = batches.find(response.getSessionId(), response.getSequence());
    if (batch == null) {
      return;
    }
    switch (response.getOutcome()) {
      case OUTCOME_APPLIED, OUTCOME_DUPLICATE -> settle(from, batch, response);
      default -> {
        if (batch.pendingOn != from) {
          return;
        }
        batch.pendingOn = null;
        batch.rejection = Rejection.of(response, batch.columns.rows());
        if (batch.rejection.shed()) {
          counts.shedBatch();
        }
        if (response.getOutcome() != RecordStreamResponse.Outcome.OUTCOME_REFUSED) {
          batch.inDoubt = true;
        }
        if (state == LaneState.FLOWING) {
          state = state.become(LaneState.DRAINING);
        }
      }
    }
    if (state == LaneState.DRAINING && batches.pending() == 0) {
      resolve();
    }
    pump();
    publishLoad();
  }

  /** Whether no batch of this lane is queued, and none is in flight to its shard. Any thread. */
  boolean isShardIdle() {
    ShardStream open = stream;
    return idle && (open == null || open.isIdle());
  }

  /** Seals a batch whose result is awaited, unless it should wait for a request in flight. */
  void sealIfAwaited(long now) {
    if (intake.isAwaited() && isShardIdle() && holdNanos(now, false) == 0) {
      intake.seal();
    }
  }

  /**
   * Seals the open batch, unless it is young and a request is in flight or being delivered.
   *
   * @param released whether awaited batches no longer wait for a {@link Round}
   */
  void sealIfLingered(long now, boolean delivering, boolean released) {
    if (released || !intake.isAwaited() || holdNanos(now, delivering) == 0) {
      intake.sealIfStartedBy(now - (idle ? 0 : RecordingSettings.LINGER_WHILE_BUSY.toNanos()));
    }
  }

  /** Whether an awaited batch has waited for a {@link Round} for as long as it may. */
  boolean isHeldTooLong(long now, boolean delivering) {
    long hold = intake.isAwaited() && !backedUp ? holdNanos(now, delivering) : 0;
    return hold > 0 && intake.isStartedBy(now - hold);
  }

  /** The age up to which an awaited batch stays open for a {@link Round}; 0 if there is none. */
  private long holdNanos(long now, boolean delivering) {
    ShardStream open = stream;
    return open != null && (delivering || streams.isHeld(open, now))
        ? open.round().maxWaitNanos()
        : 0;
  }

  /** The rows whose event ids were already counted. */
  private static BitSet duplicateRows(RecordStreamResponse response, Columns columns) {
    if (!response.hasResults()
        && response.getOutcome() == RecordStreamResponse.Outcome.OUTCOME_DUPLICATE) {
      // The session belongs to this lane, so an earlier attempt was applied. Only its lost response
      // said which event ids were duplicates.
      return columns.rowsWithEventId();
    }
    BitSet duplicate = new BitSet();
    (response.hasResults()
            ? response.getResults().getDuplicateRowsList()
            : response.getDuplicateRowsList())
        .stream().filter(row -> row >= 0 && row < columns.rows()).forEach(duplicate::set);
    return duplicate;
  }

  private void settle(ShardStream from, Batch batch, RecordStreamResponse response) {
    boolean applied = response.getOutcome() == RecordStreamResponse.Outcome.OUTCOME_APPLIED;
    long now = loop.nanoTime();
    from.round().measured(now - batch.pendingSince);
    valueOrder.acknowledged(batch, applied && batch.pendingOn == from, now);
    batches.remove(batch);
    batch.columns.acknowledgeTo(counted);
    results.succeed(
        batch,
        duplicateRows(response, batch.columns),
        response.hasResults() ? response.getResults() : null,
        now - batch.startedAt);
    retries.resetBackoff();
    retries.markProgress();
    progressAt = now;
    probing = false;
  }

  /** Acts on a rejection, once all batches in flight have a response. */
  private void resolve() {
    Batch head = batches.head();
    Rejection rejection = head == null ? null : head.rejection;
    if (head == null || rejection == null) {
      flow();
      return;
    }
    probing = false;
    switch (rejection.kind()) {
      case REDIRECT -> redirect(rejection);
      case RETRY -> await(rejection.delay());
      case SEQUENCE -> {
        if (!head.leading) {
          flow();
        } else if (head.sequence == 1) {
          // There can be no gap before sequence number 1, so retry later.
          await(null);
        } else {
          failures.abandonSession(rejection.message());
          if (rejection.reason() == ErrorReason.ERROR_REASON_SEQUENCE_GAP
              && head.columns.hasSourcePositions()) {
            failures.stopSource(LaneFailures.restored());
          }
          flow();
        }
      }
      case ROWS -> {
        if (rejection.isRetryable() && head.columns.hasSourcePositions()) {
          results.waitForRoom(rejection.message());
          await(rejection.delay());
          return;
        }
        results.failRows(head, rejection);
        if (head.columns.rows() == 0) {
          batches.remove(head);
          results.release(head);
        }
        batches.renumberFrom(head);
        flow();
      }
      case PERMANENT -> {
        batches.remove(head);
        batches.renumberFrom(head);
        failures.fail(head, rejection.failure());
        flow();
      }
    }
  }

  private void redirect(Rejection rejection) {
    stream = null;
    if (owner.followRedirect(rejection.hint())) {
      flow();
    } else {
      await(null);
    }
  }

  /** Resumes sending from the first unacknowledged batch. */
  private void flow() {
    batches.rewind();
    blocked = false;
    if (state != LaneState.FLOWING) {
      state = state.become(LaneState.FLOWING);
    }
    pump();
  }

  private void await(@Nullable Duration requestedDelay) {
    batches.rewind();
    blocked = false;
    state = state.become(LaneState.WAITING);
    probing = true;
    retries.schedule(
        requestedDelay,
        () -> {
          if (state == LaneState.WAITING) {
            reroute();
          }
        });
  }

  /** Ends a wait. The owner may have changed in the meantime. */
  private void reroute() {
    Route next = owner.known();
    ShardStream open = stream;
    if (open != null && next != null && !open.address().equals(next.address())) {
      stream = null;
    }
    flow();
  }

  void topologyChanged(ClusterTopology cluster) {
    boolean changed = !cluster.range(rangeId).equals(ownership);
    ownership = cluster.range(rangeId);
    if (changed) {
      // Also while a probe is in flight, whose rejection would otherwise start a long wait.
      retries.resetBackoff();
    }
    if (state == LaneState.WAITING) {
      if (changed) {
        reroute();
      }
      return;
    }
    ShardStream open = stream;
    Route next = owner.known();
    if (state == LaneState.CLOSED
        || open == null
        || next == null
        || next.address().equals(open.address())) {
      return;
    }
    // The former owner is fenced, so there is no need to wait for its responses, which a paused
    // process would never send. Acknowledgements that still arrive are trusted.
    batches.sent().forEach(Batch::markAttemptLost);
    stream = null;
    flow();
  }

  /** Resumes sending when flow control allows it. */
  void ready(ShardStream open) {
    if (open == stream) {
      pump();
      publishLoad();
    }
  }

  /** Handles the end of a stream, which leaves its unacknowledged batches in doubt. */
  void lost(ShardStream ended) {
    if (ended != stream || state == LaneState.CLOSED) {
      return;
    }
    batches.sent().forEach(Batch::markAttemptLost);
    stream = null;
    owner.clearHint();
    if (state == LaneState.WAITING) {
      return;
    }
    if (batches.isEmpty() || ended.wasRerouted()) {
      flow();
    } else {
      await(null);
    }
  }

  /**
   * Checks the response timeout and the age of the session.
   *
   * @return whether the lane has been stuck for so long that the topology may be stale
   */
  boolean tick() {
    long now = loop.nanoTime();

    abandonSessionIfStale(now);
    ShardStream open = stream;
    if (open != null) {
      long longestWait =
          batches.sent().stream()
              .filter(batch -> batch.pendingOn == open)
              .mapToLong(batch -> now - batch.pendingSince)
              .reduce(blocked ? now - blockedSince : 0, Math::max);
      open.abortIfOverdue(longestWait, settings.batchTimeout());
    }
    if (idle) {
      retries.markProgress();
    }
    return retries.isStuckFor(RecordingSettings.STALE_TOPOLOGY_AFTER);
  }

  /**
   * Abandons a session whose first batch has been in doubt for 30 minutes. A range expires a
   * session after 1 idle hour, and then treats sequence number 1 as a new session, so a late retry
   * would count twice. Higher numbers are safe, because they are rejected as expired.
   */
  private void abandonSessionIfStale(long now) {
    Batch head = batches.head();
    if (head == null
        || head.sequence != 1
        || !head.inDoubt
        || batches.pending() > 0
        || now - head.firstSentAt < RecordingSettings.MAX_SESSION_DOUBT.toNanos()) {
      return;
    }
    failures.abandonSession("its producer session may have expired");
    if (state != LaneState.WAITING) {
      flow();
    }
  }

  /** See {@link LaneFailures#expire}. */
  void expire(long startedBy, String limit) {
    failures.expire(startedBy, limit);
    publishLoad();
  }

  /** Closes the lane of a replaced cluster, and returns the batches that cannot have counted. */
  List<Batch> retire() {
    state = state.become(LaneState.CLOSED);
    intake.close();
    sealed.forEach(batches::add);
    sealed.clear();
    return failures.abandonCluster();
  }

  /** Fails the remaining batches. The lane then sends nothing and ignores responses. */
  void close() {
    state = state.become(LaneState.CLOSED);
    failures.close();
  }
}
