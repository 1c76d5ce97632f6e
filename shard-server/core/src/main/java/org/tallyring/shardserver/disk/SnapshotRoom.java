package org.tallyring.shardserver.disk;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * Shares the rest of full disks among the snapshots that a process stores. One that filled them
 * would leave no room for the deletions that can free them. Thread-safe.
 */
public final class SnapshotRoom {

  /** A bookie stores an entry up to three times until its next checkpoint, and others write too. */
  private static final int WRITE_AMPLIFICATION = 4;

  private long claimedBytes;

  /** The room that each range needs whose latest snapshot was rejected. */
  private final Map<Integer, Long> wantedBytes = new HashMap<>();

  /**
   * Claims the room for a snapshot until {@link #release}, unless there is too little.
   *
   * @param first whether it frees nothing before a second one is stored
   */
  public synchronized boolean claim(int rangeId, long bytes, boolean first, DiskSpace space) {
    long needed = WRITE_AMPLIFICATION * bytes + (first ? bytes : 0);
    if (claimedBytes + needed > usable(space)) {
      wantedBytes.put(rangeId, needed);
      return false;
    }
    wantedBytes.remove(rangeId);
    claimedBytes += WRITE_AMPLIFICATION * bytes;
    return true;
  }

  public synchronized void release(long bytes) {
    claimedBytes -= WRITE_AMPLIFICATION * bytes;
  }

  /** The further free space without which a rejected snapshot does not fit even alone. */
  synchronized long missingBytes(DiskSpace space) {
    return wantedBytes.isEmpty()
        ? 0
        : Math.max(0, Collections.max(wantedBytes.values()) - usable(space));
  }

  private static long usable(DiskSpace space) {
    return space.freeBytes() - DiskSpace.FLOOR_BYTES;
  }
}
