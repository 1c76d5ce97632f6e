package org.tallyring.export;

import java.io.IOException;
import java.io.OutputStream;
import org.tallyring.proto.v1.RankedRow;

/** How the rows of a window are written to a file. */
public interface FileFormat {

  /** What the names of its files end in. */
  String extension();

  /** Called when the directory is locked, before any file is begun. */
  default void open() throws IOException {}

  /**
   * Begins a file.
   *
   * @param out the file, closed with the rows
   * @param scale the metric's digits after the decimal point
   */
  Rows begin(OutputStream out, String namespace, MetricWindow window, long revision, int scale)
      throws IOException;

  /** The rows of a file. */
  interface Rows extends AutoCloseable {

    /** Adds a row. */
    void write(RankedRow row) throws IOException;

    /** Ends the file. */
    @Override
    void close() throws IOException;
  }
}
