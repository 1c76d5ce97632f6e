package org.tallyring.shardserver.admission;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.Prefetch;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.topology.window.Elapsed;

/**
 * Deduplicates batches by producer session and sequence, or by request id. It compares a batch with
 * the session's last <em>admitted</em> batch, which may still be in flight.
 */
final class SessionCheck implements Check {

  /** Clients retry within a second, and alerts wait longer than a minute. */
  private static final long AFTER_MOVE_MILLIS = 60_000;

  private record Admitted(long sequence, @Nullable RequestIdentity request) {
    static Admitted of(Submission submission) {
      return new Admitted(submission.batch().sequence(), submission.request());
    }
  }

  private final DryRun dryRun;
  private final WritePipeline pipeline;
  private final RateCheck rate;
  private final long termStartMillis;
  private final Map<ByteString, Admitted> inFlight = new HashMap<>();

  SessionCheck(DryRun dryRun, WritePipeline pipeline, RateCheck rate, long termStartMillis) {
    this.dryRun = dryRun;
    this.pipeline = pipeline;
    this.rate = rate;
    this.termStartMillis = termStartMillis;
  }

  /** Looks up the sessions that a batch can belong to; false if the prefetch must run. */
  static boolean prefetch(Submission submission, Prefetch prefetch) {
    return !prefetch.needsSessions()
        || prefetch.findSessions(
            submission.request() == null
                ? List.of(submission.sessionId())
                : List.of(submission.sessionId(), submission.namespacedSessionId()));
  }

  /**
   * Scopes a request id to its namespace. The first namespace to use an id gets the id itself as
   * its session, so a retry is recognized across an upgrade. Others get a session derived from it.
   */
  Submission scoped(Submission submission) {
    if (submission.request() == null) {
      return submission;
    }
    ByteString derived = submission.namespacedSessionId();
    RequestIdentity first = request(submission.sessionId());
    // The derived session can outlive the first one.
    boolean taken =
        (first != null && !submission.sharesNamespace(first)) || request(derived) != null;
    return taken ? submission.inSession(derived) : submission;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    Submission submission = batch.submission();
    ByteString session = submission.sessionId();
    if (session.isEmpty()) {
      return null;
    }
    long sequence = submission.batch().sequence();
    long last = lastSequence(session);
    RequestIdentity request = submission.request();
    if (request != null) {
      long ahead = RequestIdentity.requestNumber(sequence) - RequestIdentity.requestNumber(last);
      if (ahead > 0 && RequestIdentity.startsRequest(sequence)) {
        return null;
      }
      RequestIdentity known = request(session);
      if (known != null && (ahead != 0 || !submission.isPartOf(known))) {
        return batch.respond(BatchResponses.requestIdConflict());
      }
      if (known != null && known.namespaceUid() != request.namespaceUid() && !pipeline.isIdle()) {
        // A restore in flight may drop the request's first batch, which would leave a gap.
        return new Verdict.AwaitIdle();
      }
    } else if (sequence == last + 1 && request(session) != null) {
      // A deletion in flight may remove the request id, which would leave a gap before this batch.
      return batch.respond(BatchResponses.requestIdConflict());
    }
    if (sequence == last + 1 || (last == -1 && sequence == 1)) {
      return null;
    }
    if (sequence > last) {
      return rejectGap(batch, sequence, last);
    }
    return sequence <= dryRun.lastSequence(session)
        ? batch.respond(BatchResponses.duplicate(dryRun.results(session, sequence)))
        : new Verdict.AwaitOriginal(submission);
  }

  private Verdict rejectGap(Candidate batch, long sequence, long last) {
    // While the rate limit applies, the missing batch was most likely rejected by it.
    Verdict rateLimited = rate.check(batch, 0);
    if (rateLimited != null) {
      return rateLimited;
    }
    // After a move, newer batches may overtake the retries of those that were in flight.
    boolean afterMove = !Elapsed.atLeast(AFTER_MOVE_MILLIS, termStartMillis, batch.nowMillis);
    return batch.respond(
        last == -1
            ? BatchResponses.sessionExpired(sequence, afterMove)
            : BatchResponses.sequenceGap(sequence, last, afterMove));
  }

  private @Nullable RequestIdentity request(ByteString session) {
    Admitted admitted = inFlight.get(session);
    return admitted == null ? dryRun.request(session) : admitted.request;
  }

  /** The last sequence admitted in a session, or -1 if the session is unknown. */
  private long lastSequence(ByteString session) {
    Admitted admitted = inFlight.get(session);
    return admitted == null ? dryRun.lastSequence(session) : admitted.sequence;
  }

  @Override
  public void admitted(Candidate batch) {
    Submission submission = batch.submission();
    if (!submission.sessionId().isEmpty()) {
      inFlight.put(submission.sessionId(), Admitted.of(submission));
    }
  }

  @Override
  public void applied(Candidate batch) {
    Submission submission = batch.submission();
    inFlight.remove(submission.sessionId(), Admitted.of(submission));
  }
}
