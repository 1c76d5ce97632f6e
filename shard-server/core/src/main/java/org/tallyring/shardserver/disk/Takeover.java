package org.tallyring.shardserver.disk;

import java.util.Map;

/** Estimates whether re-replication has room for the data of a lost bookie. */
public final class Takeover {

  private Takeover() {}

  /**
   * True also if there is nothing to copy, or no spare bookie to copy it to.
   *
   * @param disks of the running bookies, by id
   * @param replicas the number of replicas of an entry
   */
  public static boolean fits(String lost, Map<String, DiskSpace> disks, int replicas) {
    DiskSpace source = disks.get(lost);
    if (source == null || disks.size() <= replicas) {
      return true;
    }
    long distinct = disks.values().stream().mapToLong(DiskSpace::storedBytes).sum() / replicas + 1;
    long room = 0;
    for (var other : disks.entrySet()) {
      DiskSpace disk = other.getValue();
      if (!other.getKey().equals(lost)) {
        // However large a disk is, it takes only the entries that it lacks.
        long lacking = distinct - disk.storedBytes();
        room += Math.max(0, Math.min(lacking, disk.freeBytes() - disk.repairLimitBytes()));
      }
    }
    return room >= source.storedBytes();
  }
}
