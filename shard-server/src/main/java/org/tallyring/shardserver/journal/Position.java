package org.tallyring.shardserver.journal;

/**
 * A place in a range's journal: after the given part of the given entry of the given segment.
 *
 * @param segment the segment's number, 1 for the first ever
 * @param entry the entry's index in the segment, 0 for its header
 * @param part which one it is of those that were joined in the entry; 0 for one that stands alone
 */
public record Position(long segment, long entry, int part) implements Comparable<Position> {

  /** Before the first entry of the first segment. */
  public static final Position START = new Position(0, -1);

  /** The place of an entry that stands alone, or of the first that were joined in it. */
  public Position(long segment, long entry) {
    this(segment, entry, 0);
  }

  /** After all that is in an entry. */
  public static Position afterEntry(long segment, long entry) {
    return new Position(segment, entry, Integer.MAX_VALUE);
  }

  /** Where a reader goes on. A place does not say whether it is the last of its segment. */
  public long segmentToRead() {
    return Math.max(1, segment);
  }

  @Override
  public int compareTo(Position other) {
    int bySegment = Long.compare(segment, other.segment);
    if (bySegment != 0) {
      return bySegment;
    }
    int byEntry = Long.compare(entry, other.entry);
    return byEntry != 0 ? byEntry : Integer.compare(part, other.part);
  }
}
