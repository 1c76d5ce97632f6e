package org.tallyring.shardserver.history;

/**
 * Writes one history file. Methods block, and throw {@link HistoryException} on failure. A file
 * that no snapshot names is deleted by the next snapshot of its range.
 */
public interface HistoryFileWriter {

  /**
   * The id under which {@link HistoryFiles} reads the file. It can change until {@link #finish}.
   */
  long id();

  /** The number of bytes appended so far. */
  long size();

  /** Appends the first {@code length} bytes of an array, which the caller may then reuse. */
  void append(byte[] bytes, int length);

  /** Makes the file durable and readable. */
  void finish();
}
