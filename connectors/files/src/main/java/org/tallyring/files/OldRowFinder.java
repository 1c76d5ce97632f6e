package org.tallyring.files;

import java.time.DateTimeException;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.time.TimeFormat;

/**
 * Searches files for a row that is older than a cutoff. Not thread-safe.
 *
 * <p>It costs an import with {@code --create} an extra pass. Of a followed file, or a pipe into an
 * existing namespace, only the first 64 KiB are searched.
 */
final class OldRowFinder implements RowHandler {

  private final long cutoffMillis;
  private @Nullable TimeFormat format;
  private boolean found;

  OldRowFinder(long cutoffMillis) {
    this.cutoffMillis = cutoffMillis;
  }

  /** Continues with a file whose times have this format. */
  RowHandler reading(TimeFormat next) {
    format = next;
    return this;
  }

  boolean found() {
    return found;
  }

  @Override
  public void row(RawRow row) {
    try {
      found |= row.time() != null && format != null && format.millis(row.time()) < cutoffMillis;
    } catch (DateTimeException invalid) {
      // The import rejects the row.
    }
  }
}
