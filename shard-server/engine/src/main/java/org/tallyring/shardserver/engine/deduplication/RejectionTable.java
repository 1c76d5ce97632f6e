package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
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

    Attempt(BatchRejected rejection) {
      this(rejection.getSessionId(), rejection.getSequence(), rejection.getRequestFingerprint());
    }
  }

  /** Oldest first. */
  private Map<Attempt, BatchRejected> rejections = new LinkedHashMap<>();

  private final NamespaceBytes bytes = new NamespaceBytes();

  /** Stores a rejection, unless the batch or a later one of its request id already has one. */
  public void add(BatchRejected rejection) {
    Attempt attempt = new Attempt(rejection);
    BatchRejected earlier = rejections.get(attempt);
    if (earlier != null) {
      if (earlier.getSequence() >= rejection.getSequence()) {
        return;
      }
      remove(earlier);
    }
    rejections.put(attempt, rejection);
    bytes.add(rejection.getNamespaceUid(), bytesOf(rejection));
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
    while (hasExpired(journalTimeMillis)) {
      remove(oldest());
    }
  }

  /** Moves later times back to a time. */
  public void rewind(long timeMillis) {
    rejections.replaceAll((attempt, each) ->
        each.toBuilder()
            .setRejectedAtMillis(Math.min(each.getRejectedAtMillis(), timeMillis))
            .build());
  }

  /** Whether a rejection expired a sweep interval ago, so that clock entries stay as rare. */
  public boolean needsSweep(long nowMillis) {
    return hasExpired(nowMillis - SessionTable.SWEEP_INTERVAL_MILLIS);
  }

  private boolean hasExpired(long millis) {
    return !rejections.isEmpty()
        && millis - oldest().getRejectedAtMillis() > SessionTable.IDLE_MILLIS;
  }

  private BatchRejected oldest() {
    return rejections.values().iterator().next();
  }

  /** Removes the rejections of a namespace's request ids. */
  public void removeRequests(long namespaceUid) {
    all().stream()
        .filter(each -> each.getNamespaceUid() == namespaceUid && each.getRequestFingerprint() != 0)
        .forEach(this::remove);
  }

  private void remove(BatchRejected rejection) {
    rejections.remove(new Attempt(rejection));
    bytes.add(rejection.getNamespaceUid(), -bytesOf(rejection));
    if (rejections.isEmpty()) {
      // A map never shrinks its table.
      rejections = new LinkedHashMap<>();
    }
  }

  /** A copy of all rejections, oldest first. */
  public List<BatchRejected> all() {
    return List.copyOf(rejections.values());
  }

  /** The approximate heap size. */
  public long bytes() {
    return bytes.total();
  }

  /** Sets the listener for the uids whose {@link #bytes(long)} change. */
  public void onResize(LongConsumer listener) {
    bytes.onChange = listener;
  }

  /** The part of {@link #bytes()} that belongs to a namespace. */
  public long bytes(long namespaceUid) {
    return bytes.of(namespaceUid);
  }

  private static long bytesOf(BatchRejected rejection) {
    return ENTRY_BYTES + (long) rejection.getResponse().size();
  }
}
