package org.tallyring.shardserver.ownership.term;

/**
 * The settings of a shard's ranges.
 *
 * @param snapshotBytes the journal size that triggers a snapshot, unless the last snapshot is
 *     larger
 * @param snapshotEntries the number of entries that triggers one earlier, if they are at least as
 *     large as the last snapshot
 * @param inFlightBytes the limit on unacknowledged batch bytes, over all ranges
 * @param headBytes the size at which the head of a range is flushed to history files; 0 for an
 *     equal share of 1/8 of the heap
 * @param standbys whether the shard keeps standbys of other shards' ranges
 */
public record RangeSettings(
    long snapshotBytes,
    long snapshotEntries,
    long inFlightBytes,
    long headBytes,
    boolean standbys) {

  /** Keeps no standbys, which suits shards that share a process and so fail together. */
  public RangeSettings(
      long snapshotBytes, long snapshotEntries, long inFlightBytes, long headBytes) {
    this(snapshotBytes, snapshotEntries, inFlightBytes, headBytes, false);
  }

  /** Derives the head size from the heap size. */
  public RangeSettings(long snapshotBytes, long snapshotEntries, long inFlightBytes) {
    this(snapshotBytes, snapshotEntries, inFlightBytes, 0);
  }

  /** A snapshot every 64 MiB or 1,024 entries, and 64 MiB in flight. */
  public static final RangeSettings DEFAULT = new RangeSettings(64L << 20, 1024, 64L << 20);
}
