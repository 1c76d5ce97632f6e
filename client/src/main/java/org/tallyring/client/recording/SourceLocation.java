package org.tallyring.client.recording;

/**
 * The location in a source from which an increment was read.
 *
 * @param part the part of the source
 * @param position at least 0, and increasing within the part
 * @param ordinal numbers the increments of one position from 1; 0 if it has only one
 */
record SourceLocation(SourceSection part, long position, int ordinal) {

  /** Whether the range is known to have counted every amount of the increment already. */
  boolean isCountedIn(int range, int rangeCount, Row row) {
    Row next = row.next();
    return part.rangeCount() == rangeCount
        && part.isCounted(range, row.metric(), position)
        && (next == null || isCountedIn(range, rangeCount, next));
  }
}
