package org.tallyring.shardserver.ownership;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;

/**
 * The sessions of a range as they will be once the admitted batches are applied. Belongs to the
 * range's loop.
 */
final class AdmittedSessions {

  private record Admitted(long sequence, @Nullable RequestIdentity request) {}

  private final RangeEngine engine;
  private final Map<ByteString, Admitted> inFlight = new HashMap<>();

  AdmittedSessions(RangeEngine engine) {
    this.engine = engine;
  }

  /**
   * Scopes a request id to its namespace. The first namespace to use an id gets the id itself as
   * its session, so a retry is recognized across an upgrade. Others get a session derived from it.
   */
  Submission scoped(Submission submission) {
    if (submission.request() == null) {
      return submission;
    }
    long namespaceUid = submission.namespace().getUid();
    ByteString derived =
        ByteString.copyFrom(
            Hashing.murmur3_128()
                .newHasher()
                .putLong(namespaceUid)
                .putBytes(submission.sessionId().toByteArray())
                .hash()
                .asBytes());
    RequestIdentity first = request(submission.sessionId());
    // The derived session can outlive the first one.
    boolean taken =
        (first != null && first.namespaceUid() != namespaceUid) || request(derived) != null;
    return taken ? submission.inSession(derived) : submission;
  }

  /** Whether the request id of a batch was used for other increments. */
  boolean conflicts(Submission submission) {
    RequestIdentity request = submission.request();
    RequestIdentity known = request == null ? null : request(submission.sessionId());
    return known != null && !known.equals(request);
  }

  private @Nullable RequestIdentity request(ByteString session) {
    Admitted admitted = inFlight.get(session);
    return admitted == null ? engine.request(session) : admitted.request;
  }

  /** The last sequence admitted in a session, or -1 if the session is unknown. */
  long lastSequence(ByteString session) {
    Admitted admitted = inFlight.get(session);
    return admitted == null ? engine.lastSequence(session) : admitted.sequence;
  }

  void admit(Submission submission) {
    if (!submission.sessionId().isEmpty()) {
      inFlight.put(submission.sessionId(), admitted(submission));
    }
  }

  void applied(Submission submission) {
    inFlight.remove(submission.sessionId(), admitted(submission));
  }

  private static Admitted admitted(Submission submission) {
    return new Admitted(submission.batch().sequence(), submission.request());
  }

  void clear() {
    inFlight.clear();
  }
}
