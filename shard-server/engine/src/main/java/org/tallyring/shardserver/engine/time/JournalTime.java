package org.tallyring.shardserver.engine.time;

import java.util.SortedSet;
import java.util.TreeSet;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotTime;

/**
 * The two times of a range. Journal time is the newest acceptance time. Confirmed time equals it,
 * except after a jump of the owner's clock that may yet prove wrong. Everything irreversible
 * follows confirmed time, so journal time can return to it without a loss.
 */
public final class JournalTime {

  /** For how long a return is reported. The misdated increments of closer returns add up. */
  public static final long REPORTED_MILLIS = 86_400_000;

  private static final long JUMP_MILLIS = 60_000;

  private long millis;
  private long confirmedMillis;
  private long jumpedFromMillis;
  private long incrementsBeforeJump;
  private long returnedToMillis;
  private long misdatedIncrements;
  private long expiryCapMillis = Long.MAX_VALUE;
  private final SortedSet<Long> aheadUids = new TreeSet<>();

  public long millis() {
    return millis;
  }

  public long confirmedMillis() {
    return confirmedMillis;
  }

  /** The time to which journal time last returned; 0 if it never has. */
  public long returnedToMillis() {
    return returnedToMillis;
  }

  /** The increments that were accepted during the jumps that the recent returns have ended. */
  public long misdatedIncrements() {
    return misdatedIncrements;
  }

  /** The namespaces that have yet to follow the last return, which does not load them. */
  public SortedSet<Long> aheadUids() {
    return aheadUids;
  }

  /**
   * Applies the times of an entry.
   *
   * @param increments those of the range so far
   */
  public void advance(long acceptedAtMillis, long unconfirmedMillis, long increments) {
    long confirmedBefore = confirmedMillis;
    long leadBefore = millis - confirmedMillis;
    millis = Math.max(millis, acceptedAtMillis);
    confirmedMillis = Math.max(confirmedMillis, acceptedAtMillis - unconfirmedMillis);
    // A jump supersedes the one before it, which is usually the downtime of a restart.
    if (leadBefore == 0 || millis - confirmedMillis - leadBefore > JUMP_MILLIS) {
      jumpedFromMillis = confirmedBefore;
      incrementsBeforeJump = increments;
    }
  }

  /** Sets journal time back, and confirmed time too if it is later. */
  public void returnTo(long timeMillis, long increments) {
    if (timeMillis - returnedToMillis > REPORTED_MILLIS) {
      misdatedIncrements = 0;
    }
    if (millis > Math.max(timeMillis, confirmedMillis)) {
      misdatedIncrements += increments - incrementsBeforeJump;
    }
    incrementsBeforeJump = increments;
    returnedToMillis = timeMillis;
    millis = Math.min(millis, timeMillis);
    confirmedMillis = Math.min(confirmedMillis, timeMillis);
  }

  /** The latest event time that may expire buckets and keys. */
  public long expiryLimitMillis() {
    return Math.min(expiryCapMillis, confirmedMillis < millis ? confirmedMillis : Long.MAX_VALUE);
  }

  /** Lowers that limit for one batch, which must raise it to {@link Long#MAX_VALUE} again. */
  public void capExpiry(long timeMillis) {
    expiryCapMillis = timeMillis;
  }

  /**
   * As above, for hits. The limit ends once those from before the jump have expired by confirmed
   * time, so that it never retains much more than one period of later hits.
   */
  public long expiryLimitMillis(long retainedMillis) {
    return confirmedMillis - jumpedFromMillis < retainedMillis
        ? expiryLimitMillis()
        : expiryCapMillis;
  }

  public SnapshotHead.Builder writeTo(SnapshotHead.Builder head) {
    if (confirmedMillis < millis) {
      head.getTimeBuilder()
          .setUnconfirmedMillis(millis - confirmedMillis)
          .setJumpedFromMillis(jumpedFromMillis)
          .setIncrementsBeforeJump(incrementsBeforeJump);
    }
    if (returnedToMillis != 0) {
      head.getTimeBuilder()
          .setReturnedToMillis(returnedToMillis)
          .setMisdatedIncrements(misdatedIncrements)
          .addAllAheadNamespaceUids(aheadUids);
    }
    return head.setJournalTimeMillis(millis);
  }

  public void restore(SnapshotHead head) {
    SnapshotTime time = head.getTime();
    millis = head.getJournalTimeMillis();
    confirmedMillis = millis - time.getUnconfirmedMillis();
    jumpedFromMillis = time.getJumpedFromMillis();
    incrementsBeforeJump = time.getIncrementsBeforeJump();
    returnedToMillis = time.getReturnedToMillis();
    misdatedIncrements = time.getMisdatedIncrements();
    aheadUids.addAll(time.getAheadNamespaceUidsList());
  }

  /** The time by which a batch's event ids are compared. */
  public static long confirmedMillisOf(AcceptedBatch batch) {
    return batch.getAcceptedAtMillis() - batch.getUnconfirmedMillis();
  }
}
