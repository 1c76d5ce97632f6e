package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import java.util.NavigableMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.v1.RowResults;

/**
 * Tracks the last sequence of each producer session, to deduplicate retried batches.
 *
 * <p>A session expires after an hour of journal time without a batch. Expiry is evaluated in
 * sweeps, at most one per minute of journal time, so a replay expires sessions at the same
 * positions. It has two phases. One sweep makes an idle session <em>expired</em>, and {@link
 * #lastSequence} reports it as unknown. The next sweep makes it <em>deleted</em>. In between, its
 * next batch is still applied: the owner may have admitted that batch while the entry that
 * triggered the sweep was in flight. No entry stays in flight for the minute between two sweeps.
 *
 * <p>Neither phase needs a flag, because both follow from the times of the last two sweeps. Deleted
 * sessions are removed incrementally by later batches: each request id is a session too, so an hour
 * can accumulate millions.
 */
public final class SessionTable {

  /** The {@link #lastSequence} of an unknown session. */
  static final long UNKNOWN = -1;

  static final long IDLE_MILLIS = 3_600_000;
  static final long SWEEP_INTERVAL_MILLIS = 60_000;

  /** A producer can retry this many batches, because it has no more in flight. */
  private static final int RETAINED_BATCHES = 8;

  /** Each batch purges this many pages, so that a sweep does not stall the writer. */
  private static final int PURGED_PAGES = 64;

  private static final int PURGED = Integer.MAX_VALUE;

  private final PackedSessions sessions;
  private long sweptAtMillis;

  /** Sessions whose last batch was before this are deleted. */
  private long deletedBeforeMillis = Long.MIN_VALUE;

  /** No earlier page has a deleted session. */
  private int nextPageToPurge = PURGED;

  public SessionTable() {
    sessions = new PackedSessions();
  }

  private SessionTable(SessionTable other) {
    sessions = new PackedSessions(other.sessions);
    sweptAtMillis = other.sweptAtMillis;
    deletedBeforeMillis = other.deletedBeforeMillis;
  }

  /** Returns a copy-on-write view that another thread can read. */
  public SessionTable frozen() {
    return new SessionTable(this);
  }

  /** The last sequence applied, or {@link #UNKNOWN}. */
  public long lastSequence(ByteString sessionId) {
    Session session = find(sessionId);
    return session == null || isExpired(session) ? UNKNOWN : session.sequence();
  }

  /**
   * The request that a session id stands for; null for an unknown session or a producer session.
   */
  public @Nullable RequestIdentity request(ByteString sessionId) {
    Session session = find(sessionId);
    return session == null || isExpired(session)
        ? null
        : RequestIdentity.of(session.namespaceUid(), session.fingerprint());
  }

  /**
   * Records an applied batch.
   *
   * @param fingerprint that of its request; 0 in a producer session
   * @throws IllegalStateException if its sequence does not follow the session's last one, which
   *     means that the journal is missing an entry
   */
  public void advance(
      ByteString sessionId,
      long sequence,
      long journalTimeMillis,
      long namespaceUid,
      long fingerprint) {
    Session last = find(sessionId);
    boolean follows = last != null && sequence == last.sequence() + 1;
    boolean unknown = last == null || isExpired(last);
    boolean begins =
        fingerprint == 0
            ? sequence == 1 && unknown
            : RequestIdentity.startsRequest(sequence)
                && (last == null || unknown || sequence > last.sequence());
    if (!follows && !begins) {
      throw new IllegalStateException(
          "sequence: "
              + Long.toUnsignedString(sequence)
              + " (expected: "
              + (last == null ? 1 : last.sequence() + 1)
              + "); the journal is missing an entry of this producer session");
    }
    Session next =
        new Session(
            sessionId, namespaceUid, sequence, journalTimeMillis, fingerprint, ByteString.EMPTY);
    sessions.put(
        last == null || begins || last.results().isEmpty()
            ? next
            : RetainedResults.pack(
                next, RetainedResults.unpack(last).tailMap(sequence - RETAINED_BATCHES, false)));
  }

  /**
   * Retains the results of a session's batch for its retries.
   *
   * @param results a serialized {@link RowResults}, or its next part
   * @throws IllegalArgumentException if the session is unknown
   */
  public void retain(ByteString sessionId, long sequence, ByteString results) {
    Session session = find(sessionId);
    if (session == null) {
      throw new IllegalArgumentException("results belong to an unknown session");
    }
    if (!results.isEmpty()) {
      NavigableMap<Long, ByteString> all = RetainedResults.unpack(session);
      all.merge(sequence, results, ByteString::concat);
      sessions.put(RetainedResults.pack(session, all));
    }
  }

  /** The retained results of a batch; null if there are none. */
  public @Nullable RowResults results(ByteString sessionId, long sequence) {
    Session session = find(sessionId);
    ByteString results = session == null ? null : RetainedResults.unpack(session).get(sequence);
    return results == null ? null : RetainedResults.parse(results);
  }

  /**
   * Expires idle sessions, unless the last sweep was less than a minute ago. Call once per batch.
   */
  public void sweep(long journalTimeMillis) {
    if (journalTimeMillis - sweptAtMillis >= SWEEP_INTERVAL_MILLIS) {
      // With few batches, the purge would otherwise never reach the last pages.
      purge();
      deletedBeforeMillis = sweptAtMillis - IDLE_MILLIS;
      sweptAtMillis = journalTimeMillis;
      nextPageToPurge = sessions.mayHaveOlder(deletedBeforeMillis) ? 0 : PURGED;
    }
    purge(PURGED_PAGES);
  }

  /** Moves later times back to a time. No session expires or is revived by that. */
  public void rewind(long timeMillis) {
    purge();
    long swept = Math.min(sweptAtMillis, timeMillis);
    frozen()
        .forEach(session -> {
          long latest = isExpired(session) ? swept - IDLE_MILLIS - 1 : timeMillis;
          if (session.appliedAtMillis() > latest) {
            sessions.put(
                new Session(
                    session.id(),
                    session.namespaceUid(),
                    session.sequence(),
                    latest,
                    session.fingerprint(),
                    session.results()));
          }
        });
    sweptAtMillis = swept;
    deletedBeforeMillis = Long.MIN_VALUE;
  }

  /** Whether a sweep at this time may expire or free a session. */
  public boolean needsSweep(long nowMillis) {
    return nowMillis - sweptAtMillis >= SWEEP_INTERVAL_MILLIS
        && sessions.mayHaveOlder(nowMillis - IDLE_MILLIS);
  }

  /** Frees the heap of all deleted sessions. No other effect is visible. */
  public void purge() {
    purge(sessions.pageCount());
  }

  private void purge(int pages) {
    if (nextPageToPurge != PURGED) {
      int next = sessions.removeIf(nextPageToPurge, pages, this::isDeleted);
      nextPageToPurge = next == sessions.pageCount() ? PURGED : next;
    }
  }

  /** Removes a namespace's request ids. Producer sessions stay, since they can serve others too. */
  public void removeRequests(long namespaceUid) {
    if (bytes(namespaceUid) > 0) {
      purge();
      sessions.removeIf(
          0,
          sessions.pageCount(),
          each -> each.namespaceUid() == namespaceUid && each.fingerprint() != 0);
    }
  }

  /** The estimated heap usage, including deleted sessions that have not been purged yet. */
  public long bytes() {
    return sessions.bytes.total();
  }

  /** Sets the listener for the uids whose {@link #bytes(long)} change. */
  public void onResize(LongConsumer listener) {
    sessions.bytes.onChange = listener;
  }

  /** The part of {@link #bytes()} whose sessions last wrote to a namespace. */
  public long bytes(long namespaceUid) {
    return sessions.bytes.of(namespaceUid);
  }

  /** The journal time of the last sweep. */
  public long sweptAtMillis() {
    return sweptAtMillis;
  }

  /** Visits all sessions that are not deleted, in id order. */
  public void forEach(Consumer<Session> visitor) {
    sessions.forEach(session -> {
      if (!isDeleted(session)) {
        visitor.accept(session);
      }
    });
  }

  /** Restores a session from a snapshot. */
  public void restore(Session session) {
    sessions.put(session);
  }

  /** Restores the time of the last sweep from a snapshot. */
  public void restoreSweptAt(long restored) {
    sweptAtMillis = restored;
  }

  /** A session, even if it has expired; null if it is unknown or deleted. */
  public @Nullable Session find(ByteString sessionId) {
    Session session = sessions.get(sessionId);
    return session == null || isDeleted(session) ? null : session;
  }

  private boolean isDeleted(Session session) {
    return session.appliedAtMillis() < deletedBeforeMillis;
  }

  private boolean isExpired(Session session) {
    return sweptAtMillis - session.appliedAtMillis() > IDLE_MILLIS;
  }
}
