package org.tallyring.shardserver.engine.layer;

import java.util.function.Supplier;
import org.tallyring.shardserver.history.HistoryFiles;

/** An engine's access to its history files. Belongs to the range's writer. */
public final class History {

  private final HistoryFiles files;
  private final HistoryReads blocking = new BlockingReads();
  private HistoryReads reads = blocking;
  private boolean enabled;

  /** Not enabled yet. */
  public History(HistoryFiles files) {
    this.files = files;
  }

  /** The files. */
  public HistoryFiles files() {
    return files;
  }

  /** Whether the journal has switched the range to the storage format that has history files. */
  public boolean isEnabled() {
    return enabled;
  }

  /** Switches to that format, for good. */
  public void enable() {
    enabled = true;
  }

  /** How layers are read now: deferred inside {@link #attempt}, blocking otherwise. */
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
