package org.tallyring.shardserver.ownership.term;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.disk.DiskShortage;
import org.tallyring.shardserver.journal.Position;
import org.tallyring.shardserver.ownership.intake.GroupAppend;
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
 *
 * <p>While the disks are full, no entry arrives that would cause a snapshot. An erasure then starts
 * at once, also after a new definition, which may have shortened a retention. A range whose journal
 * is much larger than its state also <em>trims</em> it: the same steps, without rewriting files.
 */
public final class ErasureSchedule {
  public static final long DELAY_MILLIS = TimeUnit.MINUTES.toMillis(5);

  private static final int RETAINED_SNAPSHOTS = 2;

  /** A trim stores the state twice, and must free more than that. */
  private static final int MIN_JOURNAL_PER_STATE = 4;

  private static final long MIN_TRIMMED_BYTES = 64 << 10;

  private final Supplier<Optional<DiskShortage>> disks;

  /** The last value of {@code RangeEngine.deletions}, which also counts expiries. */
  private long deletions;

  /** Whether there is a deletion that no started erasure covers, and since when. */
  private boolean waiting;

  private long waitingSinceMillis = Elapsed.LONG_AGO;

  /** The last entry that the erasure in progress covers. */
  private Position covered = Position.START;

  private int snapshotsLeft;
  private boolean trimming;

  /** The bytes of the entries since the last erasure or trim started. */
  private long journalBytes;

  /** The snapshots to take until none needs the files that a new definition may have dropped. */
  private int snapshotsOfOldDefinition;

  ErasureSchedule(Supplier<Optional<DiskShortage>> disks) {
    this.disks = disks;
  }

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
    count(entry);
  }

  private void count(JournalEntry entry) {
    journalBytes += entry.getSerializedSize();
    if (entry.getNamespaceDefined().getDefinition().getRevision() > 1) {
      // One more, because a snapshot may be in progress.
      snapshotsOfOldDefinition = RETAINED_SNAPSHOTS + 1;
    }
  }

  /** Resumes the previous owner's pending erasure. Called before the first entry is applied. */
  void serve(ServingResources range) {
    deletions = range.engine().deletions();
    waiting |= deletions > 0 || range.journal().record().getSnapshot().getErasurePending();
  }

  void applied(ServingResources range, JournalEntry entry, long nowMillis) {
    count(entry);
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

  /**
   * Starts an erasure that is due, and retries until the range has reached a new segment.
   *
   * @param snapshotting whether a snapshot is in progress, which must not count for a new erasure
   */
  void advance(ServingResources range, long nowMillis, boolean snapshotting) {
    Optional<DiskShortage> shortage = disks.get();
    waiting |= shortage.isPresent() && snapshotsOfOldDefinition > 0;
    boolean mayTrim = shortage.map(DiskShortage::hasHalfOfReserve).orElse(true);
    if (trimming && !snapshotting && (waiting || !mayTrim) && shortage.isPresent()) {
      snapshotsLeft = 0;
    }
    if (snapshotsLeft == 0) {
      if (waiting
          && (shortage.isPresent()
              || Elapsed.atLeast(DELAY_MILLIS, waitingSinceMillis, nowMillis))) {
        waiting = false;
        snapshotsOfOldDefinition = 0;
        start(range, /* trim= */ false);
      } else if (shortage.isPresent() && mayTrim && isWorthTrimming(range)) {
        start(range, /* trim= */ true);
      }
    }
    if (snapshotsLeft > 0 && !needsSnapshot(range)) {
      range.journal().rollAfter(covered);
      // A snapshot is taken at an applied entry, and a quiet range has none in its new segment.
      var _ = range.intake().append(GroupAppend.EMPTY);
    }
  }

  private boolean isWorthTrimming(ServingResources range) {
    long stateBytes = range.engine().stats().size().bytes();
    return journalBytes >= Math.max(MIN_TRIMMED_BYTES, MIN_JOURNAL_PER_STATE * stateBytes);
  }

  private void start(ServingResources range, boolean trim) {
    trimming = trim;
    covered = range.applied();
    snapshotsLeft = RETAINED_SNAPSHOTS;
    journalBytes = 0;
  }

  /** Whether a snapshot that is captured now must rewrite the files that have dead counts. */
  boolean needsPurge(ServingResources range) {
    return needsSnapshot(range) && !trimming;
  }

  /** Whether a snapshot that is captured now advances the erasure. */
  boolean needsSnapshot(ServingResources range) {
    return snapshotsLeft > 0 && range.applied().segment() > covered.segment();
  }

  /** Whether an erasure is still pending once a snapshot that is captured now is stored. */
  boolean isPendingAfterSnapshot(ServingResources range) {
    return waiting || (!trimming && snapshotsLeft > (needsSnapshot(range) ? 1 : 0));
  }

  /** Counts a snapshot, which {@code erases} if {@link #needsSnapshot} was true at its capture. */
  void snapshotStored(boolean erases) {
    snapshotsLeft -= erases ? 1 : 0;
    snapshotsOfOldDefinition = Math.max(0, snapshotsOfOldDefinition - 1);
  }
}
