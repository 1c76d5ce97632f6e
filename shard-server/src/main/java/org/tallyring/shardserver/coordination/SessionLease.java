package org.tallyring.shardserver.coordination;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * Bounds how long a ZooKeeper session is certain to be alive. Thread-safe.
 *
 * <p>A process that resumes after a pause longer than its session timeout briefly believes that it
 * is still connected: the expiry notification is still queued, and it would serve stale reads. Its
 * clock has advanced, though, so a lease expires without any notification.
 *
 * <p><b>Start of the lease.</b> Only ZooKeeper's leader expires sessions, no sooner than the
 * timeout T after it last heard of them. Rounding up to ticks only adds to that.
 *
 * <ul>
 *   <li>A standalone server is the leader. It heard of the session when it received the probe, so
 *       the session lives for T after the probe was <em>sent</em> ({@link #proven}).
 *   <li>In an ensemble, a response that involved the leader proves only that the session was alive
 *       then. The leader hears of a follower's sessions in ping responses, every half tick. T is at
 *       least two ticks, so that is at least every T/4. Pings and probes share one ordered
 *       connection, so when a probe reaches the leader, the leader knows of everything that reached
 *       the follower T/4 earlier. The session therefore lives for T after an <em>earlier</em> probe
 *       was sent: one whose response arrived T/4 before the later probe was sent ({@link
 *       #provenThroughFollower}).
 * </ul>
 *
 * <p>The lease lasts 7/8 of T, which leaves a margin for late pings and clock drift. With a probe
 * every T/6, it ends 13/24 of T after the last successful probe in an ensemble, and 7/8 of T after
 * it on a standalone server.
 *
 * <p>After a session expires, the first responses of the next one arrive before the new range
 * owners are known, so the lease stays invalid for one lease duration.
 */
final class SessionLease {

  private static final long NANOS_PER_MILLI = 1_000_000;

  private record Probe(long sentAt, long completedAt) {}

  private final LongSupplier nanoClock;
  private final IntSupplier timeoutMillis;

  /**
   * Successful probes that the leader may not have counted as session activity yet, oldest first.
   */
  private final Queue<Probe> completedProbes = new ArrayDeque<>();

  private long provenAt;
  private long notBefore;

  /**
   * Creates a lease that starts now, so it must be created before the session.
   *
   * @param nanoClock monotonic; keeps running while the process is paused
   * @param timeoutMillis the last negotiated session timeout
   */
  SessionLease(LongSupplier nanoClock, IntSupplier timeoutMillis) {
    this.nanoClock = nanoClock;
    this.timeoutMillis = timeoutMillis;
    provenAt = nanoClock.getAsLong();
    notBefore = provenAt;
  }

  /** Records the leader's own response to a probe sent at the given time. */
  synchronized void proven(long sentAtNanos) {
    if (sentAtNanos - provenAt > 0) {
      provenAt = sentAtNanos;
    }
  }

  /** Records a response that involved the leader but may have come through a follower. */
  synchronized void provenThroughFollower(long sentAtNanos) {
    long reportedUpTo = sentAtNanos - timeoutNanos() / 4;
    Probe first = completedProbes.peek();
    while (first != null && first.completedAt() - reportedUpTo <= 0) {
      proven(first.sentAt());
      completedProbes.remove();
      first = completedProbes.peek();
    }
    completedProbes.add(new Probe(sentAtNanos, nanoClock.getAsLong()));
  }

  /** Records that the session has expired. */
  synchronized void lost() {
    completedProbes.clear();
    notBefore = nanoClock.getAsLong() + lengthNanos();
  }

  /** Downgrades a connected state to suspended while the lease is invalid. */
  SessionState proven(SessionState known) {
    return known == SessionState.CONNECTED && !holds() ? SessionState.SUSPENDED : known;
  }

  /** Whether the session is certain to be alive. */
  synchronized boolean holds() {
    long now = nanoClock.getAsLong();
    return now - notBefore >= 0 && now - provenAt < lengthNanos();
  }

  private long lengthNanos() {
    return timeoutNanos() / 8 * 7;
  }

  private long timeoutNanos() {
    return timeoutMillis.getAsInt() * NANOS_PER_MILLI;
  }
}
