package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RequestAmendment;
import org.tallyring.proto.internal.v1.RequestRunReference;
import org.tallyring.proto.internal.v1.SnapshotRequestRuns;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.history.HistoryFiles;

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
 *
 * <p>For the same reason, a flush moves the request ids from the <em>head</em> to {@link
 * RequestRuns}. The head hides the runs, and where an id is stored never changes a result.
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

  private PackedSessions sessions = new PackedSessions();
  private LongConsumer onResize = uid -> {};
  private final RequestRuns runs = new RequestRuns(uid -> onResize.accept(uid));

  /**
   * By uid, when a namespace lost its request ids. While there are runs, the ids are only hidden,
   * because removing one could reveal an older use of it.
   */
  private final Map<Long, Long> removedAtMillis = new HashMap<>();

  private long sweptAtMillis;

  /** Sessions whose last batch was before this are deleted. */
  private long deletedBeforeMillis = Long.MIN_VALUE;

  /** No earlier page has a deleted session. */
  private int nextPageToPurge = PURGED;

  /** Returns a copy-on-write view that another thread can read. */
  public FrozenSessions frozen() {
    return new FrozenSessions(runs, sessions, deletedBeforeMillis, removedAtMillis);
  }

  public RequestRuns runs() {
    return runs;
  }

  /** The heap that {@link #freeze} would move into a run. */
  public long freezableBytes() {
    return sessions.requestBytes();
  }

  /** Turns the request ids of the head into a run. Producer sessions are in use, and stay. */
  public void freeze() {
    PackedSessions head = new PackedSessions();
    head.bytes.onChange = onResize;
    long count = 0;
    long newestMillis = Long.MIN_VALUE;
    for (Iterator<Session> all = sessions.iterator(); all.hasNext(); ) {
      Session session = all.next();
      if (session.isRequest()) {
        count++;
        newestMillis = Math.max(newestMillis, session.appliedAtMillis());
      } else if (!isDeleted(session)) {
        head.put(session);
      }
    }
    runs.append(new RequestRun(new RequestRun.Frozen(sessions, count, newestMillis), List.of()));
    sessions = head;
    nextPageToPurge = PURGED;
  }

  /**
   * Prepares the next lookups of some ids, so that they read no file.
   *
   * @return false if another thread must run the reads first
   */
  public boolean prefetch(List<ByteString> ids, DeferredReads reads) {
    List<ByteString> absent = new ArrayList<>(ids);
    absent.removeIf(id -> id.size() != BatchValidator.SESSION_ID_BYTES || sessions.get(id) != null);
    return runs.prefetch(absent, reads);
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
    // Only the second batch of a request continues what a run may have, so a replay reads few.
    boolean second = fingerprint != 0 && !RequestIdentity.startsRequest(sequence);
    Session last = second ? find(sessionId) : unlessDeleted(sessions.get(sessionId));
    // A repair may have discarded the first.
    boolean follows = last == null ? second : sequence == last.sequence() + 1;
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
    Session session = sessions.get(sessionId);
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
      runs.dropBefore(deletedBeforeMillis);
      removedAtMillis.values().removeIf(millis -> millis < deletedBeforeMillis);
    }
    purge(PURGED_PAGES);
  }

  /** Moves later times back to a time. No session expires or is revived by that. */
  public void rewind(long timeMillis) {
    purge();
    long swept = Math.min(sweptAtMillis, timeMillis);
    RequestAmendment amendment =
        RequestAmendment.newBuilder()
            .setDroppedBeforeMillis(deletedBeforeMillis)
            .setExpiredBeforeMillis(sweptAtMillis - IDLE_MILLIS)
            .setLatestExpiredMillis(swept - IDLE_MILLIS - 1)
            .setLatestMillis(timeMillis)
            .build();
    new PackedSessions(sessions)
        .iterator()
        .forEachRemaining(session -> {
          Session moved = session.amended(amendment);
          if (moved != null && !moved.equals(session)) {
            sessions.put(moved);
          }
        });
    runs.amend(amendment);
    removedAtMillis.replaceAll((uid, millis) -> Math.min(millis, timeMillis));
    sweptAtMillis = swept;
    deletedBeforeMillis = Long.MIN_VALUE;
  }

  /** Whether a sweep at this time may expire or free a session. */
  public boolean needsSweep(long nowMillis) {
    return nowMillis - sweptAtMillis >= SWEEP_INTERVAL_MILLIS
        && (sessions.mayHaveOlder(nowMillis - IDLE_MILLIS)
            || runs.hasOlder(nowMillis - IDLE_MILLIS));
  }

  /** Frees the heap of all deleted sessions. No other effect is visible. */
  public void purge() {
    purge(sessions.pageCount());
  }

  private void purge(int pages) {
    if (nextPageToPurge != PURGED) {
      int next =
          sessions.removeIf(
              nextPageToPurge, pages, each -> each.appliedAtMillis() < deletedBeforeMillis);
      nextPageToPurge = next == sessions.pageCount() ? PURGED : next;
    }
  }

  /** Removes a namespace's request ids. Producer sessions stay, since they can serve others too. */
  public void removeRequests(long namespaceUid, long journalTimeMillis) {
    if (!runs.isEmpty()) {
      removedAtMillis.put(namespaceUid, journalTimeMillis);
    } else if (bytes(namespaceUid) > 0) {
      removeRequests(each -> each.namespaceUid() == namespaceUid);
    }
  }

  /** Removes the request ids from before a time, without reading them. */
  public void discardRequests(long untilMillis) {
    removeRequests(each -> each.appliedAtMillis() < untilMillis);
    runs.amend(
        RequestAmendment.newBuilder()
            .setDroppedBeforeMillis(untilMillis)
            .setLatestMillis(Long.MAX_VALUE)
            .build());
  }

  private void removeRequests(Predicate<Session> condition) {
    purge();
    sessions.removeIf(0, sessions.pageCount(), each -> each.isRequest() && condition.test(each));
  }

  /** The estimated heap usage, including deleted sessions that have not been purged yet. */
  public long bytes() {
    return sessions.bytes.total() + runs.bytes(NamespaceBytes::total);
  }

  /** Sets the listener for the uids whose {@link #bytes(long)} change. */
  public void onResize(LongConsumer listener) {
    onResize = listener;
    sessions.bytes.onChange = listener;
  }

  /** The part of {@link #bytes()} whose sessions last wrote to a namespace. */
  public long bytes(long namespaceUid) {
    return sessions.bytes.of(namespaceUid) + runs.bytes(frozen -> frozen.of(namespaceUid));
  }

  /** The journal time of the last sweep. */
  public long sweptAtMillis() {
    return sweptAtMillis;
  }

  /** Restores a session from a snapshot. */
  public void restore(Session session) {
    sessions.put(session);
  }

  /** Restores the time of the last sweep from a snapshot. */
  public void restoreSweptAt(long restored) {
    sweptAtMillis = restored;
  }

  /** Restores one of a snapshot's {@link FrozenSessions#references}. */
  public void restore(HistoryFiles files, SnapshotRequestRuns piece) {
    deletedBeforeMillis = piece.getDeletedBeforeMillis();
    removedAtMillis.putAll(piece.getRemovedAtMillisMap());
    if (piece.hasRun()) {
      RequestRunReference run = piece.getRun();
      runs.append(new RequestRun(new StoredRequests(files, run), run.getAmendmentsList()));
    }
  }

  /** A session, even if it has expired; null if it is unknown or deleted. */
  private @Nullable Session find(ByteString sessionId) {
    Session session = sessions.get(sessionId);
    return unlessDeleted(session == null ? runs.find(sessionId) : session);
  }

  private @Nullable Session unlessDeleted(@Nullable Session session) {
    return session == null || isDeleted(session) ? null : session;
  }

  private boolean isDeleted(Session session) {
    return session.appliedAtMillis() < deletedBeforeMillis
        || (session.isRequest() && removedAtMillis.containsKey(session.namespaceUid()));
  }

  private boolean isExpired(Session session) {
    return sweptAtMillis - session.appliedAtMillis() > IDLE_MILLIS;
  }
}
