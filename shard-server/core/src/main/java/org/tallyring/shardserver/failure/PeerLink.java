package org.tallyring.shardserver.failure;

import java.time.Duration;
import java.util.Optional;
import org.tallyring.proto.internal.v1.LinkFault.Kind;

/**
 * Decides what this shard reports about its link to one peer, from the heartbeats and from the
 * stalls of other calls. Pure, and not thread-safe.
 */
final class PeerLink {

  /** A process that has just started is slow, so only silence counts for this long. */
  private static final long WARM_UP_NANOS = Duration.ofSeconds(30).toNanos();

  /** A peer that is suspected for this many checks was not merely paused. */
  private static final int LASTING_CHECKS = 14;

  /** An unreliable link must score this many times higher than another one, or it is overload. */
  private static final int CONTRAST = 3;

  /** A score from which a link is in doubt: one late heartbeat in the last seconds. */
  static final double DOUBTFUL = 0.5;

  /** One heartbeat per check takes up to 10 s to reveal a loss of 15%. */
  private static final int MAX_FOLLOW_UPS = 4;

  private final Duration timeout;
  private final long createdAt;
  private final LinkQuality quality;

  private FailureDetector detector;
  private boolean hasSent;
  private boolean awaited;
  private long sentAt;
  private int followUps;
  private int suspectedChecks;
  private boolean stalled;
  private boolean unreliable;
  private boolean inDoubt;

  PeerLink(Duration timeout, long now) {
    this.timeout = timeout;
    createdAt = now;
    quality = new LinkQuality(timeout.dividedBy(FailureDetector.CHECKS_PER_TIMEOUT));
    detector = new FailureDetector(timeout, now);
  }

  /**
   * Forgets the silence when heartbeats begin or end. The score stays, because a bad link also
   * makes sessions expire.
   */
  void resetDetector(long now) {
    detector = new FailureDetector(timeout, now);
    suspectedChecks = 0;
  }

  /** Records a heartbeat, unless one is in flight. Returns whether to send it. */
  boolean trySend(long now) {
    if (awaited) {
      return false;
    }
    hasSent = true;
    awaited = true;
    sentAt = now;
    return true;
  }

  /** Decides whether each response is followed by another heartbeat, a few times per check. */
  void allowFollowUps(boolean allowed) {
    followUps = allowed ? MAX_FOLLOW_UPS : 0;
  }

  /** Like {@link #trySend}, after a response. */
  boolean tryFollowUp(long now) {
    if (followUps == 0) {
      return false;
    }
    followUps--;
    return trySend(now);
  }

  void responded(long now) {
    awaited = false;
    detector.responded(now);
    quality.responded(now - sentAt);
  }

  void failed(boolean refused) {
    awaited = false;
    if (refused) {
      detector.refused();
    }
  }

  /** Runs one periodic check of the heartbeats. See {@link FailureDetector#check}. */
  void checkHeartbeats(long now, boolean allLate) {
    suspectedChecks = detector.check(allLate) ? suspectedChecks + 1 : 0;
    quality.check(awaited && isWarm(now) ? now - sentAt : 0);
  }

  /** Runs one periodic check of a link that gets no heartbeats. */
  void checkIdle() {
    quality.check(0);
  }

  /** Records whether other calls get no response. While heartbeats are late too, those decide. */
  void checkCalls(long now, boolean callsStall) {
    stalled = callsStall && isWarm(now) && (stalled || !isLate());
  }

  /**
   * Decides whether the link is unreliable.
   *
   * @param lowest the lowest score of this shard's links
   * @param highest the highest one
   * @param own the score of its heartbeats to itself, which are late only if it is overloaded
   * @param reportedByPeer whether the peer finds this link unreliable. A shard whose own heartbeats
   *     are late confirms that. One that only pauses sees no late heartbeats, and does not
   */
  void compare(double lowest, double highest, double own, boolean reportedByPeer) {
    double overload = CONTRAST * own;
    unreliable =
        (unreliable && score() - overload >= LinkQuality.RECOVERED)
            || (score() - overload >= LinkQuality.UNRELIABLE && score() >= CONTRAST * lowest)
            || (reportedByPeer && highest - overload >= LinkQuality.RECOVERED);
    inDoubt = !unreliable && score() - overload >= DOUBTFUL;
  }

  /** Whether heartbeats were late for a reason that is not known yet. */
  boolean isInDoubt() {
    return inDoubt;
  }

  Optional<Kind> fault() {
    if (stalled || isSuspectedForLong()) {
      return Optional.of(Kind.KIND_LASTING);
    }
    if (unreliable) {
      return Optional.of(Kind.KIND_UNRELIABLE);
    }
    return isSuspected() ? Optional.of(Kind.KIND_SILENT) : Optional.empty();
  }

  /** Whether heartbeats or other calls get no response. */
  boolean isBlocked() {
    return stalled || isSuspected();
  }

  long respondedAt() {
    return detector.respondedAt();
  }

  boolean hasSent() {
    return hasSent;
  }

  boolean isSuspected() {
    return suspectedChecks > 0;
  }

  boolean isSuspectedForLong() {
    return suspectedChecks > LASTING_CHECKS;
  }

  boolean isLate() {
    return detector.isLate();
  }

  /** Whether nothing suggests that the peer or the link has a fault. */
  boolean isSound() {
    return fault().isEmpty() && !isLate() && score() < LinkQuality.RECOVERED;
  }

  double score() {
    return quality.score();
  }

  private boolean isWarm(long now) {
    return now - createdAt >= WARM_UP_NANOS;
  }
}
