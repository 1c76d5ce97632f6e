package org.tallyring.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.time.DateOrder;

/**
 * What was found out about a file before anything of it is recorded.
 *
 * @param format how it is written
 * @param found the same for a person, with what is not as usual; empty for plain CSV
 * @param hasMetrics whether its rows say which metric they add to
 * @param order in which order its dates have day and month; null if that does not matter
 * @param dateHours whether its times of ten digits are dates with an hour
 * @param charset the encoding of its lines; null if its rows are not lines of text
 * @param opener makes its rows
 */
record FileForm(
    ReplayFormat format,
    String found,
    boolean hasMetrics,
    @Nullable DateOrder order,
    boolean dateHours,
    @Nullable Charset charset,
    Opener opener) {

  /** A file without lines, whose times have not been inspected yet. */
  FileForm(ReplayFormat format, String found, boolean hasMetrics, Opener opener) {
    this(format, found, hasMetrics, null, false, null, opener);
  }

  /** Makes the rows of a file, or of its beginning. */
  interface Opener {
    /** The rows of unpacked bytes; closing them closes the stream. */
    RowSource open(InputStream in) throws IOException;
  }

  FileForm withTimes(@Nullable DateOrder known, boolean hours) {
    return new FileForm(format, found, hasMetrics, known, hours, charset, opener);
  }
}
