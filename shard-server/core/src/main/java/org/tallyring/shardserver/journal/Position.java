package org.tallyring.shardserver.journal;

import org.tallyring.proto.v1.JournalCursor;
import org.tallyring.proto.v1.JournalPosition;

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

  /** The position of a cursor's entry. */
  public static Position of(JournalCursor cursor) {
    return new Position(
        cursor.getEntry().getSegment(), cursor.getEntry().getEntry(), cursor.getEntry().getPart());
  }

  /** The cursor of a batch in the entry at this position. */
  public JournalCursor cursor(int batch) {
    return JournalCursor.newBuilder()
        .setEntry(JournalPosition.newBuilder().setSegment(segment).setEntry(entry).setPart(part))
        .setBatch(batch)
        .build();
  }

  /** The position after which a read returns the entry at this one. */
  public Position justBefore() {
    return part == 0 ? afterEntry(segment, entry - 1) : new Position(segment, entry, part - 1);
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
