package org.tallyring.shardserver.disk;

import java.io.File;
import java.nio.file.Path;

/**
 * The space on a disk, and the limits that follow from its reserve.
 *
 * <p>Freeing space needs writes: a deletion is a journal entry, and its erasure takes snapshots. So
 * does opening a range. Increments therefore stop while a <em>reserve</em> is still free.
 *
 * @param directory the data directory, for messages
 * @param storedBytes the size of the bookie's own data; 0 if it is unknown
 */
public record DiskSpace(
    String directory, long freeBytes, long totalBytes, long storedBytes, long reserveBytes) {

  /** A bookie stores no entry in this rest, which is for its indexes and for ZooKeeper. */
  public static final long FLOOR_BYTES = 1 << 20;

  /** The setting that derives the reserve from the stored data. */
  public static final long AUTOMATIC_RESERVE = 0;

  public static final String UNKNOWN_DIRECTORY = "its data directory";

  /** The disk of a bookie that publishes no reserve, because it is not Tallyring's. */
  public DiskSpace(long freeBytes, long totalBytes) {
    this(UNKNOWN_DIRECTORY, freeBytes, totalBytes, 0, maxReserve(totalBytes));
  }

  /** Measures the disk of a directory. The sizes are 0 if it does not exist. */
  public static DiskSpace of(Path directory, long storedBytes, long reserveSetting) {
    File file = directory.toAbsolutePath().normalize().toFile();
    long total = file.getTotalSpace();
    long reserve =
        reserveSetting == AUTOMATIC_RESERVE ? reserveFor(storedBytes, total) : reserveSetting;
    return new DiskSpace(file.getPath(), file.getUsableSpace(), total, storedBytes, reserve);
  }

  /**
   * The space that a bookie needs to free its own data, whatever else fills the disk.
   *
   * <p>Compacting an entry log and replaying the journal fit into 256 MiB. An erasure needs five
   * times the state of a range, which is up to a third of the data with eight ranges. Data beyond a
   * few GiB is mostly history, or has more ranges, and an erasure rewrites only a part at a time.
   */
  public static long reserveFor(long storedBytes, long totalBytes) {
    long erasure = Math.max(Math.min(storedBytes / 3, 1L << 30), storedBytes / 20);
    return Math.min(maxReserve(totalBytes), Math.max(256L << 20, erasure));
  }

  /** 5% of the disk, from 128 MiB to 16 GiB, but at most 25% of a small one. */
  public static long maxReserve(long totalBytes) {
    return Math.min(totalBytes / 4, Math.max(128L << 20, Math.min(16L << 30, totalBytes / 20)));
  }

  /**
   * Whether only the reserve is left. A disk that was full needs 25% more, so that writes do not
   * flap.
   */
  public boolean isFull(boolean wasFull) {
    return freeBytes < neededBytes(wasFull);
  }

  private long neededBytes(boolean wasFull) {
    return reserveBytes + (wasFull ? reserveBytes / 4 : 0);
  }

  /** The free space at which repairs pause, so that they leave room for increments. */
  public long repairLimitBytes() {
    return 2 * reserveBytes;
  }

  /** Whether repairs pause. */
  public boolean isAlmostFull() {
    return freeBytes < repairLimitBytes();
  }

  /** Whether to warn: also if the bookie's data takes 90% of the space that it can have. */
  public boolean isLow() {
    return isAlmostFull() || freeBytes < storedBytes / 9;
  }

  /** Names the directory, its free space, and the space that increments and repairs need. */
  public String describe(boolean full) {
    return "%s has %d MiB free; increments need %d MiB%s"
        .formatted(
            directory,
            freeBytes >> 20,
            neededBytes(full) >> 20,
            full ? "" : ", and repairs " + (repairLimitBytes() >> 20) + " MiB");
  }
}
