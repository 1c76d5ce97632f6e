package org.tallyring.files;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.RowHandler;

/**
 * Splits the lines of a {@link LineSource} into fields, for one file format. It does not validate
 * keys, times or deltas. Not thread-safe.
 */
interface RowReader {

  /**
   * Reads the lines before the first row, such as the header.
   *
   * @throws org.tallyring.connection.ConnectorException if a required column is missing
   * @throws IOException if the file cannot be read
   */
  default void begin(LineSource lines, RowHandler handler) throws IOException {}

  /** What the rows so far show about quoting; null if the format or an option settles it. */
  default @Nullable QuoteDetector quotes() {
    return null;
  }

  /**
   * Reads the next non-empty line and reports it to {@code handler}.
   *
   * @return false at the end of the file
   * @throws IOException if the file cannot be read any further
   */
  boolean readNext(LineSource lines, RowHandler handler) throws IOException;
}
