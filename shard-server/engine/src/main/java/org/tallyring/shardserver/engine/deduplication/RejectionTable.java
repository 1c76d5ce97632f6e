package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.BatchRejected;

/**
 * The final rejections of a range, so that a delayed attempt of a rejected batch cannot count under
 * a later owner. A rejection expires after the idle time of a producer session.
 */
public final class RejectionTable {

  /** The map entry, the key and the message, without the response. */
  private static final int ENTRY_BYTES = 240;

  /** The sequence is 0 for a request id, whose series of requests needs only its last rejection. */
  private record Attempt(ByteString session, long sequence) {
    Attempt(ByteString session, long sequence, long requestFingerprint) {
      this(session, requestFingerprint == 0 ? sequence : 0);
    }
  }

  /** Oldest first. */
  private final Map<Attempt, BatchRejected> rejections = new LinkedHashMap<>();

  private long bytes;

  /** Stores a rejection, unless the batch or a later one of its request id already has one. */
  public void add(BatchRejected rejection) {
    Attempt attempt =
        new Attempt(
            rejection.getSessionId(), rejection.getSequence(), rejection.getRequestFingerprint());
    BatchRejected earlier = rejections.get(attempt);
    if (earlier != null) {
      if (earlier.getSequence() >= rejection.getSequence()) {
        return;
      }
      rejections.remove(attempt);
      bytes -= bytesOf(earlier);
    }
    rejections.put(attempt, rejection);
    bytes += bytesOf(rejection);
  }

  /**
   * The rejection of a producer session's batch, or the last one of a request id; null if there is
   * none.
   */
  public @Nullable BatchRejected find(ByteString session, long sequence, long requestFingerprint) {
    return rejections.isEmpty()
        ? null
        : rejections.get(new Attempt(session, sequence, requestFingerprint));
  }

  /** Drops the rejections that have expired at a journal time. */
  public void expire(long journalTimeMillis) {
    for (Iterator<BatchRejected> all = rejections.values().iterator(); all.hasNext(); ) {
      BatchRejected oldest = all.next();
      if (journalTimeMillis - oldest.getRejectedAtMillis() <= SessionTable.IDLE_MILLIS) {
        return;
      }
      all.remove();
      bytes -= bytesOf(oldest);
    }
  }

  /** A copy of all rejections, oldest first. */
  public List<BatchRejected> all() {
    return List.copyOf(rejections.values());
  }

  /** The approximate heap size. */
  public long bytes() {
    return bytes;
  }

  private static long bytesOf(BatchRejected rejection) {
    return ENTRY_BYTES + (long) rejection.getResponse().size();
  }
}
