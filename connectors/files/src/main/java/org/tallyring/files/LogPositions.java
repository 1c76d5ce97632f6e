package org.tallyring.files;

import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.follow.LogPart;

/** Gives the rows of a log's files their parts and positions. Not thread-safe. */
final class LogPositions {

  /** The low bits of a position, which number the rows of a line. */
  private static final int ROW_BITS = 20;

  private byte[] head = {};

  /** The part that the current file is; null before its first row. */
  private @Nullable String part;

  /** The parts that the source had before this import; null before the first row. */
  private @Nullable Set<String> earlierParts;

  private boolean resumedEarlierPart;

  private long lineEnd = -1;
  private long rowOfLine;

  /** See {@link IncrementSink#begin}. */
  boolean begin(byte[] beginning) {
    head = beginning;
    part = null;
    lineEnd = -1;
    return LogPart.wholeLines(head) > 0;
  }

  /** The part of the current file: a known one that starts alike, or else a new one. */
  String part(Supplier<Set<String>> known) {
    if (part == null) {
      Set<String> parts = known.get();
      if (earlierParts == null) {
        earlierParts = Set.copyOf(parts);
      }
      part =
          LogPart.find(parts, head).orElseGet(() -> LogPart.name(head, LogPart.wholeLines(head)));
      resumedEarlierPart |= earlierParts.contains(part);
    }
    return part;
  }

  /** Whether the source had files, but none that was read now. An overlap cannot be ruled out. */
  boolean matchesNoEarlierFile() {
    return earlierParts != null && !earlierParts.isEmpty() && !resumedEarlierPart;
  }

  /**
   * The position of the next row: the end of its line, and its index among the rows of the line.
   */
  long next(Row row) {
    rowOfLine = row.end() == lineEnd ? rowOfLine + 1 : 0;
    lineEnd = row.end();
    return (lineEnd << ROW_BITS) + rowOfLine;
  }
}
