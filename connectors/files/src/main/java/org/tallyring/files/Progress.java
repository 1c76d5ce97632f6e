package org.tallyring.files;

/** Receives how much of the input has been read. Not thread-safe. */
public interface Progress extends AutoCloseable {

  /** Ignores the progress. */
  Progress SILENT = stored -> {};

  /** Reports the raw bytes read so far, across all files. */
  void readTo(long storedBytes);

  @Override
  default void close() {}
}
