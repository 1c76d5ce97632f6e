package org.tallyring.shardserver.engine.layer;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.time.JournalTime;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * What the namespaces of an engine share: its history files, storage format and time. Confined to
 * the range's writer.
 */
public final class History {

  /** Ends an attempt that cannot continue with a placeholder. */
  private static final class DeferredException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DeferredException() {
      super("a blob has not been fetched yet", null, false, false);
    }
  }

  private static final byte[] NOT_FETCHED = {};

  private final HistoryFiles files;
  private final JournalTime time = new JournalTime();
  private final HistoryReads blocking = new BlockingReads();
  private HistoryReads reads = blocking;
  private @Nullable DeferredReads attempted;
  private int format = StorageFormat.INITIAL;
  private boolean crowded;
  private long lastBlobId;
  private @Nullable LabelOverflow lastOverflow;

  /** Starts in the initial storage format. */
  public History(HistoryFiles files) {
    this.files = files;
  }

  public JournalTime time() {
    return time;
  }

  public HistoryFiles files() {
    return files;
  }

  /** Whether the journal has switched the range to the storage format that has history files. */
  public boolean isEnabled() {
    return has(Feature.HISTORY_FILES);
  }

  public int format() {
    return format;
  }

  public boolean has(Feature feature) {
    return feature.isIn(format);
  }

  /** The latest overflow that this engine has applied. It is not stored, and affects no result. */
  public @Nullable LabelOverflow lastOverflow() {
    return lastOverflow;
  }

  public void noteOverflow(LabelOverflow overflow) {
    // The variances of a sampled metric have no time.
    if (lastOverflow == null || overflow.acceptedAtMillis() >= lastOverflow.acceptedAtMillis()) {
      lastOverflow = overflow;
    }
  }

  /** Whether the records of evicted namespaces stay on the heap. */
  public boolean packsRecords() {
    return has(Feature.EVICTION) && !has(Feature.BLOBS);
  }

  /** Switches to a storage format, unless the range already uses a newer one. */
  public void upgrade(int newFormat) {
    format = Math.max(format, newFormat);
  }

  /**
   * Whether the range has had so many namespaces that it evicts them. It never affects a result.
   */
  public boolean isCrowded() {
    return crowded;
  }

  public void markCrowded() {
    crowded = true;
  }

  /** Whether evicted namespaces and small closed buckets move to blobs. */
  public boolean isPaging() {
    return crowded && has(Feature.BLOBS);
  }

  /** Returns an unused id. Any thread may call it. */
  public synchronized long nextBlobId() {
    return --lastBlobId;
  }

  /** Marks the id of a restored blob as used. */
  public synchronized void restoreBlobId(long id) {
    lastBlobId = Math.min(lastBlobId, id);
  }

  /** Returns the bytes of a blob. Inside {@link #attempt}, it throws if the read is deferred. */
  public byte[] fetch(Blob blob) {
    if (!request(blob)) {
      throw new DeferredException();
    }
    return attempted != null && attempted.has(blob)
        ? attempted.get(blob, blob::readAll, NOT_FETCHED)
        : blob.readAll();
  }

  /** Announces a {@link #fetch}, and returns false if that would be deferred. */
  public boolean request(Blob blob) {
    return reads == blocking
        || blob.location() == null
        || reads.get(blob, blob::readAll, NOT_FETCHED) != NOT_FETCHED;
  }

  /**
   * Runs a step of an attempt that has side effects, and so cannot use placeholders. It starts only
   * once the given blobs are fetched, and blocks for any other read.
   */
  public <T> T afterFetching(List<Blob> blobs, Supplier<T> step) {
    boolean fetched = true;
    for (Blob blob : blobs) {
      fetched &= request(blob);
    }
    if (!fetched) {
      throw new DeferredException();
    }
    HistoryReads before = reads;
    reads = blocking;
    try {
      return step.get();
    } finally {
      reads = before;
    }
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
    attempted = deferred;
    reads = deferred;
    try {
      return query.get();
    } finally {
      attempted = null;
      reads = blocking;
    }
  }
}
