package org.tallyring.shardserver.ownership;

import java.util.concurrent.TimeUnit;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.topology.window.Elapsed;

/**
 * Removes deleted keys and namespaces from a range's stored data, without relying on further
 * writes. Belongs to the range's loop.
 *
 * <p>An erasure starts a new segment, and has {@link SnapshotSchedule} take two snapshots in it.
 * Then no retained snapshot needs an older segment, snapshot or history file. It starts {@link
 * #DELAY_MILLIS} after the first deletion, and covers all deletions until then.
 *
 * <p>A new owner learns of a pending erasure from the newest snapshot or by replaying the deletion.
 * It starts at once, so that restarts cannot postpone the erasure.
 */
final class ErasureSchedule {
  static final long DELAY_MILLIS = TimeUnit.MINUTES.toMillis(5);

  private static final int RETAINED_SNAPSHOTS = 2;

  /** The last value of {@code RangeEngine.deletions}, which also counts expiries. */
  private long deletions;

  /** Whether there is a deletion that no started erasure covers, and since when. */
  private boolean waiting;

  private long waitingSinceMillis = Elapsed.LONG_AGO;

  /** The last entry that the erasure in progress covers. */
  private Position covered = Position.START;

  private int snapshotsLeft;

  /**
   * Even a deletion that matches no key leaves the key in the journal. After a discard, the
   * retained snapshots still need the damaged file.
   */
  private static boolean deletes(JournalEntry entry) {
    return entry.hasKeysDeleted()
        || entry.hasNamespaceDeleted()
        || entry.hasHistoryDiscarded()
        || entry.getNamespaceDefined().getDefinition().getReplacesUid() != 0;
  }

  void replayed(JournalEntry entry) {
    waiting |= deletes(entry);
  }

  /** Resumes the previous owner's pending erasure. Called before the first entry is applied. */
  void serve(ServedRange range) {
    deletions = range.engine().deletions();
    waiting |= deletions > 0 || range.journal().isErasurePending();
  }

  void applied(ServedRange range, JournalEntry entry, long nowMillis) {
    if (deletes(entry) || range.engine().deletions() != deletions) {
      deletions = range.engine().deletions();
      schedule(nowMillis);
    }
  }

  /** Schedules another erasure, unless one is waiting. */
  void schedule(long nowMillis) {
    if (!waiting) {
      waiting = true;
      waitingSinceMillis = nowMillis;
    }
  }

  /** Starts an erasure that is due, and retries until the range has reached a new segment. */
  void advance(ServedRange range, long nowMillis) {
    if (waiting
        && snapshotsLeft == 0
        && Elapsed.atLeast(DELAY_MILLIS, waitingSinceMillis, nowMillis)) {
      waiting = false;
      covered = range.applied();
      snapshotsLeft = RETAINED_SNAPSHOTS;
    }
    if (snapshotsLeft > 0 && !needsSnapshot(range)) {
      range.journal().rollAfter(covered);
      // A snapshot is taken at an applied entry, and a quiet range has none in its new segment.
      var unused = range.intake().append(GroupAppend.EMPTY);
    }
  }

  /** Whether a snapshot that is captured now advances the erasure. */
  boolean needsSnapshot(ServedRange range) {
    return snapshotsLeft > 0 && range.applied().segment() > covered.segment();
  }

  /** Whether an erasure is still pending once a snapshot that is captured now is stored. */
  boolean isPendingAfterSnapshot(ServedRange range) {
    return waiting || snapshotsLeft > (needsSnapshot(range) ? 1 : 0);
  }

  /** Counts a snapshot that was captured while {@link #needsSnapshot} was true. */
  void snapshotStored() {
    snapshotsLeft--;
  }
}
