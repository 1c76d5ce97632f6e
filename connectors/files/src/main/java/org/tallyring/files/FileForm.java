package org.tallyring.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.time.DateOrder;

/**
 * The properties of a file that are detected before any row is recorded.
 *
 * @param description the detected format and non-default settings, for the user; empty for plain
 *     CSV
 * @param hasMetrics whether each row names its metric
 * @param order the order of day and month in dates; null if it does not matter
 * @param dateHours whether 10-digit times are dates with an hour
 * @param charset the encoding; null if the rows are not lines of text
 * @param section what determines the rows besides the content, such as the name of a sheet
 */
record FileForm(
    ReplayFormat format,
    String description,
    boolean hasMetrics,
    @Nullable DateOrder order,
    boolean dateHours,
    @Nullable Charset charset,
    String section,
    Opener opener) {

  /** A file without lines, whose times have not been inspected yet. */
  FileForm(
      ReplayFormat format, String description, boolean hasMetrics, String section, Opener opener) {
    this(format, description, hasMetrics, null, false, null, section, opener);
  }

  /** Opens the rows of a file, or of its head. */
  interface Opener {
    /** Reads rows from decompressed bytes. Closing the result closes the stream. */
    RowSource open(InputStream in) throws IOException;
  }

  FileForm withTimes(@Nullable DateOrder dateOrder, boolean hours) {
    return new FileForm(
        format, description, hasMetrics, dateOrder, hours, charset, section, opener);
  }

  boolean hasLines() {
    return charset != null;
  }
}
