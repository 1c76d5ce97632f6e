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
 * Brings the batches of one range to its owner, in order and exactly once. Confined to the loop,
 * but for its intake.
 *
 * <p>Exactly once is a matter of the numbers that batches are sent under, see {@link
 * NumberedBatches}. The lane finds the way, and judges answers.
 *
 * <h2>Why a sent batch outlives its deadline</h2>
 *
 * <p>When the deadline ends, a batch without a number is simply removed: it is definitely not
 * recorded. One with a number is not. To remove it would leave a hole that the range never lets
 * anything past, and to give its number to the next batch would break the rule about numbers. To
 * begin a new session would be allowed, but would take the protection from the batches behind it:
 * their callers still wait, and an attempt of theirs may be applied under the old session after
 * they were sent under the new one. So its callers are told that it is in doubt, and the batch
 * itself stays and is sent until its number is settled one way or the other, or the client is
 * closed.
 *
 * <h2>Whose verdict counts</h2>
 *
 * <p>After a refusal everything behind it on the same stream is refused as well, with a gap, or in
 * a session the range has not seen yet even as expired. So a refusal stops the sending; when all
 * that was on its way has been answered, the lane acts on the refusal of the first batch alone and
 * sends the rest again from there. That a session is expired or has a gap is believed only about an
 * attempt that was made while nothing else was on its way: any other may be the consequence of an
 * earlier refusal. "Applied" and "duplicate" are facts about the range and are believed from any
 * stream.
 *
 * <h2>Asking a range that does not serve</h2>
 *
 * <p>A range that is being recovered refuses whatever comes, and to be refused costs the shard the
 * time that it needs for recovering. When a shard has died all lanes of its ranges ask at once, so
 * each does with its first batch alone until that is answered, and ever more seldom. It comes to no
 * harm: the topology says when the range is served, and ends the wait.
 */
final class Lane {

  private static final Duration FIRST_DELAY = Duration.ofMillis(20);
  private static final Duration LONGEST_DELAY = Duration.ofSeconds(1);

  /**
   * How many times longer than it was asked to a lane waits at most. The picture that ends a wait
   * comes a moment before the range takes batches, so a long one would be too long again and again.
   */
  private static final int MOST_TIMES_THE_DELAY = 4;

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
  private final OwnerSearch owner;

  private LaneState state = LaneState.FLOWING;
  private @Nullable ShardStream stream;

  /** The ownership at the beginning of the present wait: another one ends it. */
  private @Nullable RangeOwnership waitingSince;

  /** Counts the waits, so that the timer of an earlier one is recognised. */
  private int waits;

  /** Whether the first batch is on its way alone, to find out whether the range takes anything. */
  private boolean probing;

  /**
   * Why nothing more is sent of what was read at places. A range that got what comes behind a batch
   * without the batch itself would take that for counted when it is read again.
   */
  private @Nullable TallyringException brokenOff;

  private boolean blocked;
  private long blockedSince;
  private boolean stuck;
  private long stuckSince;

  /** Read by other threads, to decide how long a batch waits for more rows. */
  private volatile boolean idle = true;

  /** Read by other threads: sealed batches wait, behind which another would only wait, too. */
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
    backoff = new Backoff(FIRST_DELAY, LONGEST_DELAY, random);
    intake = new Intake(loop::nanoTime, batch -> loop.execute(() -> accept(batch)));
    batches = new NumberedBatches(random, results::release);
    owner = new OwnerSearch(rangeId, topology);
  }

  /** Where callers put their rows. */
  Intake intake() {
    return intake;
  }

  /** Whether a batch that is sealed now could not be sent. */
  boolean isBackedUp() {
    return backedUp;
  }

  private void noteLoad() {
    idle = batches.isEmpty();
    backedUp = batches.hasUnsent();
  }

  /** The batches whose callers still wait. */
  List<Batch> unsettled() {
    List<Batch> unsettled = new ArrayList<>(batches.sent());
    unsettled.removeIf(batch -> batch.givenUp);
    unsettled.addAll(batches.unsent());
    return unsettled;
  }

  private void accept(Batch batch) {
    if (state == LaneState.CLOSED || brokenOff != null) {
      results.fail(batch, brokenOff == null ? closed() : brokenOff);
      return;
    }
    batches.add(batch);
    pump();
    noteLoad();
  }

  /** Sends what may be sent. */
  private void pump() {
    while (state == LaneState.FLOWING) {
      if (!batches.hasNext() || (probing && batches.isUnderWay())) {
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
    batch.refusal = null;
    batch.pendingOn = open;
    batch.pendingSince = loop.nanoTime();
    ClusterTopology picture = topology.get();
    boolean compact = picture != null && picture.readsCompactBatches();
    // Rows with source positions are deduplicated in any session, and may wait for memory in this
    // one.
    boolean rejectionIsFinal = batch.doubtful && !batch.columns.hasPlaces();
    open.send(
        EncodedStreamRequest.newBuilder()
            .setSessionId(batches.session())
            .setBatch(
                batch.columns.encode(
                    settings.namespace(), rangeId, batch.sequence, rejectionIsFinal, compact))
            .build());
  }

  /** Finds the owner and the stream to it, or waits for one. */
  private @Nullable ShardStream attach() {
    Route next = owner.take();
    if (next == null) {
      await(backoff.next());
      return null;
    }
    stream = streams.to(next.address());
    return stream;
  }

  /** Takes an answer that came in on a stream. */
  void answered(ShardStream from, RecordStreamResponse response) {
    Batch batch = batches.find(response.getSessionId(), response.getSequence());
    if (batch == null) {
      return;
    }
    switch (response.getOutcome()) {
      case OUTCOME_APPLIED -> settle(batch, duplicateRows(response, batch.columns.rows()));
      // The session is the lane's own, so it was an earlier send of the batch that was applied.
      // Which of its event ids had counted even before, only the lost answer said.
      case OUTCOME_DUPLICATE -> settle(batch, batch.columns.rowsWithEventId());
      default -> {
        if (batch.pendingOn != from) {
          return;
        }
        batch.pendingOn = null;
        batch.refusal = Refusal.of(response, batch.columns.rows());
        if (response.getOutcome() != RecordStreamResponse.Outcome.OUTCOME_REFUSED) {
          batch.doubtful = true;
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
    noteLoad();
    if (!backedUp) {
      intake.sealIfBegunBy(loop.nanoTime() - lingerNanos());
    }
  }

  /** Whether nothing of the range is on its way. */
  boolean isIdle() {
    return idle;
  }

  /** How long a batch waits for more rows now. */
  long lingerNanos() {
    return (idle ? RecordingSettings.LINGER : RecordingSettings.LINGER_WHILE_BUSY).toNanos();
  }

  /** Seals a batch whose result is awaited, unless a request to its shard is in flight. */
  void sealIfAwaited() {
    if (intake.isAwaited() && idle && (stream == null || stream.isIdle())) {
      intake.seal();
    }
  }

  /** The rows whose event ids had counted already. */
  private static BitSet duplicateRows(RecordStreamResponse response, int rows) {
    BitSet duplicate = new BitSet();
    response.getDuplicateRowsList().stream()
        .filter(row -> row >= 0 && row < rows)
        .forEach(duplicate::set);
    return duplicate;
  }

  private void settle(Batch batch, BitSet duplicateRows) {
    batches.remove(batch);
    results.succeed(batch, duplicateRows, loop.nanoTime() - batch.begunAt);
    backoff.reset();
    probing = false;
    stuck = false;
  }

  /** Everything on its way has been answered after a refusal: acts on it. */
  private void resolve() {
    Batch head = batches.head();
    Refusal refusal = head == null ? null : head.refusal;
    if (head == null || refusal == null) {
      flow();
      return;
    }
    probing = false;
    switch (refusal.kind()) {
      case ELSEWHERE -> redirect(refusal);
      case LATER -> await(delayAfter(refusal));
      case SEQUENCE -> {
        if (!head.leading) {
          flow();
        } else if (head.sequence == 1) {
          // No range can miss anything before the first number; asked again, it may know better.
          await(backoff.next());
        } else {
          abandonSession(refusal.message());
          flow();
        }
      }
      case ROWS -> {
        if (refusal.mayPass() && head.columns.hasPlaces()) {
          await(delayAfter(refusal));
          return;
        }
        results.failRows(head, refusal);
        if (head.columns.rows() == 0) {
          batches.remove(head);
          results.release(head);
        }
        batches.renumberFrom(head);
        flow();
      }
      case WHOLE -> {
        batches.remove(head);
        results.fail(head, refusal.failure());
        batches.renumberFrom(head);
        breakOffBehind(head, refusal.failure());
        flow();
      }
    }
  }

  /** Fails what waits behind a batch that will never be sent, if it must not overtake that. */
  private void breakOffBehind(Batch failed, TallyringException cause) {
    if (failed.columns.hasPlaces()) {
      brokenOff = cause;
      results.breakOff(cause);
      batches.unsent().forEach(batch -> results.fail(batch, cause));
      batches.unsent().clear();
    }
  }

  /** What the shard asked for, or longer the more often it did. */
  private Duration delayAfter(Refusal refusal) {
    Duration own = backoff.next();
    Duration asked = refusal.delay();
    if (asked == null) {
      return own;
    }
    Duration longest = asked.multipliedBy(MOST_TIMES_THE_DELAY);
    Duration bounded = own.compareTo(longest) < 0 ? own : longest;
    return bounded.compareTo(asked) > 0 ? bounded : asked;
  }

  private void redirect(Refusal refusal) {
    stream = null;
    if (owner.goesOnAfter(refusal.hint())) {
      flow();
    } else {
      await(backoff.next());
    }
  }

  /**
   * The range has forgotten the session, or misses what it had acknowledged: whether doubtful
   * batches were applied cannot be found out any more. The others begin a new session.
   */
  private void abandonSession(String why) {
    // With places it can be sent again in any session: what has counted does not count again.
    batches
        .abandonSession(batch -> batch.doubtful && !batch.columns.hasPlaces())
        .forEach(
            batch ->
                results.fail(
                    batch,
                    TallyringException.inDoubt(
                        "the outcome is unknown, and the range can no longer deduplicate a retry: "
                            + why)));
  }

  /** Sends again, from the first unanswered batch on. */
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
    ClusterTopology picture = topology.get();
    waitingSince = picture == null ? null : picture.range(rangeId);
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

  /** Ends a wait. The owner may have changed meanwhile. */
  private void reroute() {
    Route next = owner.known();
    ShardStream open = stream;
    if (open != null && next != null && !open.address().equals(next.address())) {
      stream = null;
    }
    flow();
  }

  /** There is a new picture of the cluster. */
  void topologyChanged(ClusterTopology picture) {
    if (state == LaneState.WAITING) {
      if (!picture.range(rangeId).equals(waitingSince)) {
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
    // The former owner is fenced, so nothing more is lost by not waiting for its answers: a paused
    // process would never give them. Those that come in all the same are still believed.
    batches.sent().forEach(Batch::lose);
    stream = null;
    flow();
  }

  /** There is room on a stream. */
  void ready(ShardStream open) {
    if (open == stream) {
      pump();
      noteLoad();
    }
  }

  /** A stream has ended. */
  void lost(ShardStream ended) {
    if (ended != stream || state == LaneState.CLOSED) {
      return;
    }
    batches.sent().forEach(Batch::lose);
    stream = null;
    owner.forgetHint();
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
   * Looks at the clock: deadlines, and answers that do not come.
   *
   * @return whether there has been no progress for so long that the topology may be out of date
   */
  boolean tick() {
    long now = loop.nanoTime();
    expire(now);
    distrustOldSession(now);
    ShardStream open = stream;
    if (open != null) {
      boolean silent =
          batches.sent().stream()
              .anyMatch(batch -> batch.pendingOn == open && isOver(batch.pendingSince, now));
      if (silent || (blocked && isOver(blockedSince, now))) {
        open.abort("no response within " + RecordingSettings.ANSWER_LIMIT.toSeconds() + " s");
      }
    }
    if (idle) {
      stuck = false;
    }
    return stuck && now - stuckSince > RecordingSettings.SUSPICION.toNanos();
  }

  /**
   * A range forgets a session that was idle for an hour, and then takes number 1 for the beginning
   * of a new one: a first batch that was applied would count twice if it came again so late. Later
   * numbers are refused as expired. So a first batch that is in doubt is not sent again after half
   * of that time.
   */
  private void distrustOldSession(long now) {
    Batch head = batches.head();
    if (head == null
        || head.sequence != 1
        || !head.doubtful
        || batches.pending() > 0
        || now - head.firstSentAt < RecordingSettings.SESSION_TRUST.toNanos()) {
      return;
    }
    abandonSession("its producer session may have expired");
    if (state != LaneState.WAITING) {
      flow();
    }
  }

  private static boolean isOver(long since, long now) {
    return now - since > RecordingSettings.ANSWER_LIMIT.toNanos();
  }

  private void expire(long now) {
    long deadline = settings.deadline().toNanos();
    for (Batch batch : batches.sent()) {
      if (!batch.givenUp && now - batch.begunAt >= deadline) {
        TallyringException late =
            TallyringException.inDoubt(
                "no definite response within " + settings.deadline() + " after it was sent");
        results.giveUp(batch, late);
        if (batch.columns.hasPlaces()) {
          results.breakOff(late);
        }
      }
    }
    for (Batch batch = batches.unsent().peek();
        batch != null && now - batch.begunAt >= deadline;
        batch = batches.unsent().peek()) {
      batches.unsent().remove();
      TallyringException late =
          TallyringException.definite(
              ErrorReason.ERROR_REASON_DEADLINE,
              "not sent within "
                  + settings.deadline()
                  + ", because range "
                  + rangeId
                  + " accepted no writes. Check the cluster with tally shards");
      results.fail(batch, late);
      breakOffBehind(batch, late);
    }
    noteLoad();
  }

  /** Fails what is left. Nothing is sent or listened to afterwards. */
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
