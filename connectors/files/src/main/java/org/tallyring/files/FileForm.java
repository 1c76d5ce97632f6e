package org.tallyring.files;

import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.time.DateOrder;

/**
 * What was found out about a file before anything of it is recorded.
 *
 * @param format how it is written
 * @param found the same for a person, with what is not as usual; empty for plain CSV
 * @param hasMetrics whether its rows say which metric they add to
 * @param order in which order its dates have day and month; null if that does not matter
 * @param opener makes its rows
 */
record FileForm(
    ReplayFormat format,
    String found,
    boolean hasMetrics,
    @Nullable DateOrder order,
    Opener opener) {

  /** Makes the rows of a file, or of its beginning. */
  interface Opener {
    /** The rows of unpacked bytes; closing them closes the stream. */
    RowSource open(InputStream in) throws IOException;
  }

  FileForm withOrder(@Nullable DateOrder known) {
    return new FileForm(format, found, hasMetrics, known, opener);
  }
}
