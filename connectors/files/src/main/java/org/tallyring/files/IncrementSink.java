package org.tallyring.files;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Where rows are recorded. Used by one thread. */
public interface IncrementSink extends AutoCloseable {

  /**
   * What became of the rows that were not refused.
   *
   * @param applied rows that count now and did not before
   * @param duplicate rows that counted already
   * @param unfinished rows whose outcome is not known, or that were never sent
   * @param failure why there are such; null if there are none
   * @param replaced whether the reason is that a snapshot has replaced the counts, so that what was
   *     recorded before may not count any more
   */
  record Outcome(
      long applied, long duplicate, long unfinished, @Nullable String failure, boolean replaced) {}

  /** Learns of rows that the cluster refused. Called from any thread; must not block. */
  interface RefusalListener {
    /**
     * A row does not count, and would not if it were sent again.
     *
     * @param where it was read, {@code file:line}, or what it was if that is not known
     */
    void refused(String where, String reason);
  }

  /** Whether files are parts of a source, which resumes where it ended. */
  default boolean isOfLog() {
    return false;
  }

  /**
   * Rows of another file follow.
   *
   * @param head supplies the start of the file, as far as it was read
   * @return false to skip the file
   */
  default boolean begin(InputFile file, Supplier<byte[]> head) {
    return true;
  }

  /**
   * Hands over a row; waits while too many are under way.
   *
   * @return false when the sink has given up and takes no more
   */
  boolean record(Row row);

  /** Waits until every row has an outcome, or the sink has given up. */
  Outcome finish();

  @Override
  void close();
}
