package org.tallyring.files.accesslog;

import org.jspecify.annotations.Nullable;

/** Parses the lines of one access log format. Not thread-safe. */
public interface LogForm {

  /** The result of {@link #read} for a valid line without a request. */
  String NO_REQUEST = "";

  /**
   * Parses a line.
   *
   * @param entry receives the fields; must be empty
   * @return the violation, or {@link #NO_REQUEST}; null if {@code entry} holds a request
   */
  @Nullable String read(String line, LogEntry entry);

  /** Describes the format for the user. */
  String name();
}
