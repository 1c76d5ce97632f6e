package org.tallyring.shardserver.ownership;

/**
 * How ranges behave on a shard.
 *
 * @param snapshotBytes after how many bytes of journal a snapshot is taken, if the last one has no
 *     more
 * @param snapshotEntries after how many entries one is taken before that, if they have as many
 *     bytes as the last snapshot
 * @param inFlightBytes the most bytes of batches that a shard holds unanswered, over all ranges
 * @param headBytes the size at which the head of a range is flushed to history files; 0 for an
 *     equal share of an eighth of the heap
 */
public record RangeSettings(
    long snapshotBytes, long snapshotEntries, long inFlightBytes, long headBytes) {

  /** With heads that follow the size of the heap. */
  public RangeSettings(long snapshotBytes, long snapshotEntries, long inFlightBytes) {
    this(snapshotBytes, snapshotEntries, inFlightBytes, 0);
  }

  /** A snapshot each 64 MiB or 1,024 entries, 64 MiB unanswered. */
  public static final RangeSettings DEFAULT = new RangeSettings(64L << 20, 1024, 64L << 20);
}
