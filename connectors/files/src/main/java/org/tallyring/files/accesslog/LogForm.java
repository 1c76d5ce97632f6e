package org.tallyring.files.accesslog;

import org.jspecify.annotations.Nullable;

/** Reads the lines of a log that is written in one form. Not thread-safe. */
public interface LogForm {

  /** What {@link #read} answers for a line that is in order and tells of no request. */
  String NO_REQUEST = "";

  /**
   * Reads a line.
   *
   * @param entry takes what it says; it is empty before
   * @return what is wrong with the line, or {@link #NO_REQUEST}; null if {@code entry} has a
   *     request
   */
  @Nullable String read(String line, LogEntry entry);

  /** For a person. */
  String name();
}
