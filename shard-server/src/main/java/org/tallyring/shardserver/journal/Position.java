package org.tallyring.shardserver.journal;

/**
 * A position in a range's journal, just after the given segment, entry and part.
 *
 * @param segment the segment number, starting at 1
 * @param entry the entry's index in the segment, 0 for its header
 * @param part the index within a joined entry; 0 if the entry is not joined
 */
public record Position(long segment, long entry, int part) implements Comparable<Position> {

  /** Before the first entry of the first segment. */
  public static final Position START = new Position(0, -1);

  /** The position of an unjoined entry, or of the first part of a joined one. */
  public Position(long segment, long entry) {
    this(segment, entry, 0);
  }

  /** The position after all parts of an entry. */
  public static Position afterEntry(long segment, long entry) {
    return new Position(segment, entry, Integer.MAX_VALUE);
  }

  /** The segment in which reading resumes. A position does not show whether it ends its segment. */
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
