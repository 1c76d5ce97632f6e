package org.tallyring.shardserver.engine.layer;

import java.util.function.Supplier;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

/** An engine's access to its history files. Confined to the range's writer. */
public final class History {

  private final HistoryFiles files;
  private final HistoryReads blocking = new BlockingReads();
  private HistoryReads reads = blocking;
  private int format = StorageFormat.INITIAL;

  /** Starts in the initial storage format. */
  public History(HistoryFiles files) {
    this.files = files;
  }

  public HistoryFiles files() {
    return files;
  }

  /** Whether the journal has switched the range to the storage format that has history files. */
  public boolean isEnabled() {
    return isAtLeast(StorageFormat.V3);
  }

  public int format() {
    return format;
  }

  public boolean isAtLeast(int other) {
    return format >= other;
  }

  /** Switches to a storage format, unless the range already uses a newer one. */
  public void upgrade(int newFormat) {
    format = Math.max(format, newFormat);
  }

  /** The current read mode: deferred inside {@link #attempt}, blocking otherwise. */
  public HistoryReads reads() {
    return reads;
  }

  /**
   * Runs a query without reading any file. Its result, or its exception, is meaningless unless
   * {@link DeferredReads#isComplete} holds afterwards. The query must have no side effects.
   */
  public <T> T attempt(DeferredReads deferred, Supplier<T> query) {
    reads = deferred;
    try {
      return query.get();
    } finally {
      reads = blocking;
    }
  }
}
