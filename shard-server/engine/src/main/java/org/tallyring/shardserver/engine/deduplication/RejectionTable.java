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

  private record Attempt(ByteString session, long sequence) {}

  /** Oldest first. */
  private final Map<Attempt, BatchRejected> rejections = new LinkedHashMap<>();

  private long bytes;

  /** Stores a rejection, unless the batch already has one. */
  public void add(BatchRejected rejection) {
    if (rejections.putIfAbsent(
            new Attempt(rejection.getSessionId(), rejection.getSequence()), rejection)
        == null) {
      bytes += bytesOf(rejection);
    }
  }

  /** The encoded response of a rejected batch, or null. */
  public @Nullable ByteString response(ByteString session, long sequence) {
    BatchRejected rejection =
        rejections.isEmpty() ? null : rejections.get(new Attempt(session, sequence));
    return rejection == null ? null : rejection.getResponse();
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
