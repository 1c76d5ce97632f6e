package org.tallyring.files;

import java.io.Closeable;
import java.io.IOException;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RowHandler;

/** The rows of an open file. Not thread-safe. */
interface RowSource extends Closeable {

  /**
   * Reads the content before the first row. Called once, before {@link #readNext}.
   *
   * @throws org.tallyring.connection.ConnectorException if a required column is missing
   * @throws IOException if the file cannot be read
   */
  void begin(RowHandler handler) throws IOException;

  /**
   * Reads the next row, valid or not, and reports it to {@code handler}.
   *
   * @return false at the end of the file
   * @throws IOException if the file cannot be read any further
   */
  boolean readNext(RowHandler handler) throws IOException;

  /** The last line of the most recent row; {@link LineSpan#NONE} if rows are not lines of text. */
  default LineSpan span() {
    return LineSpan.NONE;
  }

  /** What the rows so far show about quoting; null if the format or an option settles it. */
  default @Nullable QuoteDetector quotes() {
    return null;
  }

  /** Omits a last line without a line ending, if {@code decision} accepts its number. */
  default void holdBackLastLine(LongPredicate decision) {}

  /** Adapts a line-based reader. */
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
      public LineSpan span() {
        return lines.span();
      }

      @Override
      public @Nullable QuoteDetector quotes() {
        return reader.quotes();
      }

      @Override
      public void holdBackLastLine(LongPredicate decision) {
        lines.holdBackLastLine(decision);
      }

      @Override
      public void close() throws IOException {
        lines.close();
      }
    };
  }
}
