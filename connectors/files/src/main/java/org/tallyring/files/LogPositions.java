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
      part =
          LogPart.find(known.get(), head)
              .orElseGet(() -> LogPart.name(head, LogPart.wholeLines(head)));
    }
    return part;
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
