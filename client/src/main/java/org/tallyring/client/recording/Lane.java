package org.tallyring.client.recording;

import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringException;
import org.tallyring.client.loop.Backoff;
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
 * the batches and interprets the responses.
 *
 * <h2>Deadlines</h2>
 *
 * <p>At its deadline, a batch without a sequence number is removed and fails definitely. A numbered
 * batch must stay. Removing it would leave a gap that blocks the range, and reusing its number
 * could lose the next batch. A new session would end deduplication for the later batches, whose old
 * attempts could still be applied in the old session. So its callers are told that it is in doubt,
 * and the batch is retried until its number is settled or the client is closed.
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

  private static final Duration FIRST_DELAY = Duration.ofMillis(20);
  private static final Duration MAX_DELAY = Duration.ofSeconds(1);

  /**
   * Caps the backoff at this multiple of the shard's retry delay. The topology update that ends a
   * wait arrives just before the range accepts batches, so a long backoff would often overshoot.
   */
  private static final int MAX_RETRY_DELAY_FACTOR = 4;

  private final int rangeId;
  private final RecordingSettings settings;
  private final EventLoop loop;
  private final ShardStreams streams;
  private final Results results;
  private final Supplier<@Nullable ClusterTopology> topology;

  private final RecordingCounts counts;
  private final Backoff backoff;
  private final Intake intake;

  private final NumberedBatches batches;
  private final OwnerResolver owner;

  private LaneState state = LaneState.FLOWING;
  private @Nullable ShardStream stream;

  /** The range's ownership when the current wait began. A change ends the wait. */
  private @Nullable RangeOwnership ownershipAtWait;

  /** Numbers the waits, so that a stale timer is ignored. */
  private int waits;

  /** Whether only the first batch is sent, to test whether the range accepts writes. */
  private boolean probing;

  /**
   * The failure that stopped a source's batches; null if none. If a later batch overtook the failed
   * one, the range would treat the failed rows as duplicates when they are reread.
   */
  private @Nullable TallyringException sourceFailure;

  private boolean blocked;
  private long blockedSince;
  private boolean stuck;
  private long stuckSince;

  /** Read by other threads, to choose the linger time. */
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
    this.topology = topology;

    this.counts = counts;
    backoff = new Backoff(FIRST_DELAY, MAX_DELAY, random);
    intake = new Intake(loop::nanoTime, batch -> loop.execute(() -> accept(batch)));
    batches = new NumberedBatches(random, results::release);
    owner = new OwnerResolver(rangeId, topology);
  }

  Intake intake() {
    return intake;
  }

  /** Whether a batch that is sealed now would have to queue. */
  boolean isBackedUp() {
    return backedUp;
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

  private void accept(Batch batch) {
    if (state == LaneState.CLOSED || sourceFailure != null) {
      results.fail(batch, sourceFailure == null ? closed() : sourceFailure);
      return;
    }
    batches.add(batch);
    pump();
    publishLoad();
  }

  /** Sends as many batches as the state, the in-flight limit and flow control allow. */
  private void pump() {
    while (state == LaneState.FLOWING) {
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
      send(open, batches.next(loop.nanoTime()));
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
    ClusterTopology cluster = topology.get();
    boolean compact = cluster != null && cluster.readsCompactBatches();
    // Rows with source positions are deduplicated in any session, and may wait for memory in this
    // one.
    boolean rejectionIsFinal = batch.inDoubt && !batch.columns.hasSourcePositions();
    open.send(
        EncodedStreamRequest.newBuilder()
            .setSessionId(batches.session())
            .setBatch(
                batch.columns.encode(
                    settings.namespace(), rangeId, batch.sequence, rejectionIsFinal, compact))
            .build());
  }

  /** Attaches the lane to the owner's stream. Returns null and backs off if no owner is known. */
  private @Nullable ShardStream attach() {
    Route next = owner.take();
    if (next == null) {
      await(backoff.next());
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
      case OUTCOME_APPLIED -> settle(batch, duplicateRows(response, batch.columns.rows()));
      // The session belongs to this lane, so an earlier attempt was applied. Only its lost response
      // said which event ids were duplicates.
      case OUTCOME_DUPLICATE -> settle(batch, batch.columns.rowsWithEventId());
      default -> {
        if (batch.pendingOn != from) {
          return;
        }
        batch.pendingOn = null;
        batch.rejection = Rejection.of(response, batch.columns.rows());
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
    if (!backedUp) {
      intake.sealIfStartedBy(loop.nanoTime() - lingerNanos());
    }
  }

  /** Whether the lane has no queued or in-flight batches. */
  boolean isIdle() {
    return idle;
  }

  /** The current linger time. */
  long lingerNanos() {
    return (idle ? RecordingSettings.LINGER : RecordingSettings.LINGER_WHILE_BUSY).toNanos();
  }

  /** Seals a batch whose result is awaited, unless a request to its shard is in flight. */
  void sealIfAwaited() {
    if (intake.isAwaited() && idle && (stream == null || stream.isIdle())) {
      intake.seal();
    }
  }

  /** The rows whose event ids were already counted. */
  private static BitSet duplicateRows(RecordStreamResponse response, int rows) {
    BitSet duplicate = new BitSet();
    response.getDuplicateRowsList().stream()
        .filter(row -> row >= 0 && row < rows)
        .forEach(duplicate::set);
    return duplicate;
  }

  private void settle(Batch batch, BitSet duplicateRows) {
    batches.remove(batch);
    results.succeed(batch, duplicateRows, loop.nanoTime() - batch.startedAt);
    backoff.reset();
    probing = false;
    stuck = false;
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
      case RETRY -> await(delayAfter(rejection));
      case SEQUENCE -> {
        if (!head.leading) {
          flow();
        } else if (head.sequence == 1) {
          // There can be no gap before sequence number 1, so retry later.
          await(backoff.next());
        } else {
          abandonSession(rejection.message());
          flow();
        }
      }
      case ROWS -> {
        if (rejection.isRetryable() && head.columns.hasSourcePositions()) {
          await(delayAfter(rejection));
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
        results.fail(head, rejection.failure());
        batches.renumberFrom(head);
        stopSourceAfter(head, rejection.failure());
        flow();
      }
    }
  }

  /**
   * If a failed batch is from a source, fails the queued batches too, so that none overtakes it.
   */
  private void stopSourceAfter(Batch failed, TallyringException cause) {
    if (failed.columns.hasSourcePositions()) {
      sourceFailure = cause;
      results.stopSource(cause);
      batches.unsent().forEach(batch -> results.fail(batch, cause));
      batches.unsent().clear();
    }
  }

  /** The shard's retry delay, lengthened by the backoff after repeated rejections. */
  private Duration delayAfter(Rejection rejection) {
    Duration own = backoff.next();
    Duration requested = rejection.delay();
    if (requested == null) {
      return own;
    }
    Duration max = requested.multipliedBy(MAX_RETRY_DELAY_FACTOR);
    Duration bounded = own.compareTo(max) < 0 ? own : max;
    return bounded.compareTo(requested) > 0 ? bounded : requested;
  }

  private void redirect(Rejection rejection) {
    stream = null;
    if (owner.followRedirect(rejection.hint())) {
      flow();
    } else {
      await(backoff.next());
    }
  }

  /**
   * Starts a new session after the range has expired this one or lost acknowledged batches. Batches
   * in doubt fail, because they can no longer be deduplicated. The others are resent.
   */
  private void abandonSession(String reason) {
    // Source positions deduplicate a batch in any session, so such a batch can be resent.
    batches
        .abandonSession(batch -> batch.inDoubt && !batch.columns.hasSourcePositions())
        .forEach(
            batch ->
                results.fail(
                    batch,
                    TallyringException.inDoubt(
                        "the outcome is unknown, and the range can no longer deduplicate a retry: "
                            + reason)));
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

  private void await(Duration delay) {
    batches.rewind();
    blocked = false;
    state = state.become(LaneState.WAITING);
    probing = true;
    ClusterTopology cluster = topology.get();
    ownershipAtWait = cluster == null ? null : cluster.range(rangeId);
    if (!stuck) {
      stuck = true;
      stuckSince = loop.nanoTime();
    }
    int wait = ++waits;
    loop.schedule(
        () -> {
          if (state == LaneState.WAITING && wait == waits) {
            reroute();
          }
        },
        delay);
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
    if (state == LaneState.WAITING) {
      if (!cluster.range(rangeId).equals(ownershipAtWait)) {
        backoff.reset();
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
    if (batches.isEmpty()) {
      flow();
    } else {
      await(backoff.next());
    }
  }

  /**
   * Checks deadlines and response timeouts.
   *
   * @return whether the lane has been stuck for so long that the topology may be stale
   */
  boolean tick() {
    long now = loop.nanoTime();
    expire(now);
    abandonSessionIfStale(now);
    ShardStream open = stream;
    if (open != null) {
      boolean overdue =
          batches.sent().stream()
              .anyMatch(
                  batch -> batch.pendingOn == open && isResponseOverdue(batch.pendingSince, now));
      if (overdue || (blocked && isResponseOverdue(blockedSince, now))) {
        open.abort("no response within " + RecordingSettings.RESPONSE_TIMEOUT.toSeconds() + " s");
      }
    }
    if (idle) {
      stuck = false;
    }
    return stuck && now - stuckSince > RecordingSettings.STALE_TOPOLOGY_AFTER.toNanos();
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
    abandonSession("its producer session may have expired");
    if (state != LaneState.WAITING) {
      flow();
    }
  }

  private static boolean isResponseOverdue(long since, long now) {
    return now - since > RecordingSettings.RESPONSE_TIMEOUT.toNanos();
  }

  private void expire(long now) {
    long deadline = settings.deadline().toNanos();
    for (Batch batch : batches.sent()) {
      if (!batch.timedOut && now - batch.startedAt >= deadline) {
        TallyringException timeout =
            TallyringException.inDoubt(
                "no definite response within " + settings.deadline() + " after it was sent");
        results.timeOut(batch, timeout);
        if (batch.columns.hasSourcePositions()) {
          results.stopSource(timeout);
        }
      }
    }
    for (Batch batch = batches.unsent().peek();
        batch != null && now - batch.startedAt >= deadline;
        batch = batches.unsent().peek()) {
      batches.unsent().remove();
      TallyringException timeout =
          TallyringException.definite(
              ErrorReason.ERROR_REASON_DEADLINE,
              "not sent within "
                  + settings.deadline()
                  + ", because range "
                  + rangeId
                  + " accepted no writes. Check the cluster with tally shards");
      results.fail(batch, timeout);
      stopSourceAfter(batch, timeout);
    }
    publishLoad();
  }

  /** Fails the remaining batches. The lane then sends nothing and ignores responses. */
  void close() {
    state = state.become(LaneState.CLOSED);
    for (Batch batch : batches.sent()) {
      results.fail(
          batch, TallyringException.inDoubt("the client was closed before the response arrived"));
    }
    batches.unsent().forEach(batch -> results.fail(batch, closed()));
    batches.clear();
  }

  private static TallyringException closed() {
    return TallyringException.definite(
        ErrorReason.ERROR_REASON_NOT_READY, "not sent before the client was closed");
  }
}
