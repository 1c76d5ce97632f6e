package org.tallyring.files;

import java.io.Closeable;
import java.io.IOException;

/** The rows of a file that was opened. Not thread-safe. */
interface RowSource extends Closeable {

  /**
   * Reads what stands before the first row. Called once, before {@link #readNext}.
   *
   * @throws org.tallyring.console.failure.CliException if a column that is needed is not there
   * @throws IOException if the file cannot be read
   */
  void begin(RowHandler handler) throws IOException;

  /**
   * Reads a row, or something that is none, and tells {@code handler} about it.
   *
   * @return false at the end of the file
   * @throws IOException if the file cannot be read any further
   */
  boolean readNext(RowHandler handler) throws IOException;

  /**
   * How many bytes of the unpacked text there are up to the end of what was read last; 0 where rows
   * are not lines of text.
   */
  default long end() {
    return 0;
  }

  /** The rows that a reader makes of lines. */
  static RowSource of(RowReader reader, LineSource lines) {
    return new RowSource() {
      @Override
      public void begin(RowHandler handler) throws IOException {
        reader.begin(lines, handler);
      }

      @Override
      public boolean readNext(RowHandler handler) throws IOException {
        return reader.readNext(lines, handler);
      }

      @Override
      public long end() {
        return lines.end();
      }

      @Override
      public void close() throws IOException {
        lines.close();
      }
    };
  }
}
