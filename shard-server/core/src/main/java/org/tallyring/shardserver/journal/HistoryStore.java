package org.tallyring.shardserver.journal;

import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.tallyring.proto.v1.HistoryFile;
import org.tallyring.shardserver.history.HistoryException;
import org.tallyring.shardserver.history.HistoryFiles;

/** The history files of all ranges, and the threads on which reads of them may block. */
public interface HistoryStore extends HistoryFiles {

  /** For journals that store no history files. */
  HistoryStore NONE = HistoryFiles.NONE::read;

  /** Runs the reads of queries. */
  default Executor queries() {
    return Runnable::run;
  }

  /** Runs lookups of event ids. Writes wait for them, so they do not queue behind queries. */
  default Executor lookups() {
    return Runnable::run;
  }

  /**
   * Reads a whole file from durable storage, bypassing any cache. Blocks.
   *
   * @throws org.tallyring.shardserver.history.HistoryException if a part cannot be read
   */
  default void check(long file) {
    check(file, 0, 1);
  }

  /** Like {@link #check(long)}, for a part of a file. */
  default void check(long file, long offset, long length) {
    read(file, offset, Math.toIntExact(length));
  }

  /**
   * Returns the size and identity of a finished file. No other cluster has that identity for other
   * content. Blocks.
   */
  default HistoryFile describe(long file) {
    throw new HistoryException("history file " + file + " does not exist");
  }

  /** Streams a whole file from durable storage, without filling any cache. Blocks. */
  default void copy(long file, Consumer<byte[]> blocks) {
    blocks.accept(read(file, 0, Math.toIntExact(describe(file).getBytes())));
  }

  /** Drops files from the local cache, because they were deleted or are no longer needed here. */
  default void evict(Set<Long> files) {}
}
