package org.tallyring.shardserver.engine;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.apply.KeyRemoval;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;

/**
 * Fetches what one write needs from history files, so that neither admission nor apply blocks the
 * range's writer: its request id, the record of its namespace, then archives and event ids. It only
 * saves reads. Without it, apply reaches the same state.
 *
 * <p>The writer calls {@link #load} or {@code prepare}. While that returns false, another thread
 * calls {@link #run}, and the writer repeats its call. The namespace stays loaded until {@link
 * #release}. Used by one thread at a time.
 */
public final class Prefetch {

  private final EngineState state;
  private final EngineHistory history;
  private final List<Long> pinned = new ArrayList<>();
  private @Nullable DeferredReads reads;
  private @Nullable EventIdLookup lookup;
  private boolean lookedUp;
  private boolean sawRows;
  private @Nullable Throwable failure;

  Prefetch(EngineState state, EngineHistory history) {
    this.state = state;
    this.history = history;
  }

  /** Whether sessions can be in history files, and so need {@link #findSessions}. */
  public boolean needsSessions() {
    return !state.sessions.runs().isEmpty();
  }

  /** Looks up the sessions that admission reads next. */
  public boolean findSessions(List<ByteString> ids) {
    return state.sessions.prefetch(ids, reads());
  }

  private DeferredReads reads() {
    if (reads == null) {
      reads = new DeferredReads();
    }
    return reads;
  }

  /** Loads a namespace, if the range holds it. */
  public boolean load(long uid) {
    if (!state.history.isPaging()) {
      return true;
    }
    if (!pinned.contains(uid)) {
      pinned.add(uid);
      state.namespaces.evictor().pin(uid);
    }
    HeldNamespace held = state.namespaces.find(uid);
    Blob record = held == null ? null : held.unloadedRecord();
    return record == null || fetch(record, () -> state.namespaces.get(uid));
  }

  /** Whether the rows of a batch could add reads, after {@link #load}. */
  public boolean needsRows(long uid) {
    NamespaceCounts namespace = sawRows ? null : state.namespaces.get(uid);
    if (namespace == null) {
      return false;
    }
    EventIds ids = namespace.eventIds();
    return (ids != null && ids.hasRuns()) || hasUnfetchedArchive(namespace);
  }

  /**
   * Fetches the archives and looks up the event ids of a valid batch, after {@link #load}.
   *
   * @param definition the one under which the batch will be applied
   */
  public boolean prepare(
      AcceptedBatch batch, BatchColumns columns, NamespaceDefinition definition) {
    sawRows = true;
    if (lookup == null) {
      lookup = history.lookup(batch.getNamespaceUid(), columns);
    }
    boolean ready = lookup == null || lookedUp;
    NamespaceCounts namespace =
        state.history.isPaging() ? state.namespaces.get(batch.getNamespaceUid()) : null;
    if (namespace != null && hasUnfetchedArchive(namespace)) {
      boolean all =
          definition.getRevision() > namespace.definitionRevision()
              || columns.hasQuotas()
              || columns.recovered() != null
              || state.time.aheadUids().contains(namespace.uid())
              || definition.getRulesCount() > 0
              || KeyRemoval.expiresKeysAt(namespace, columns.highestTimeMillis(batch));
      ready &= fetchArchives(namespace, all ? Long.MIN_VALUE : lowestTimeMillis(batch, columns));
    }
    return ready;
  }

  /** Fetches what a control entry needs. */
  public boolean prepare(JournalEntry control) {
    return switch (control.getContentCase()) {
      case NAMESPACE_DEFINED ->
          loadWithArchives(control.getNamespaceDefined().getDefinition().getUid());
      case KEYS_DELETED -> loadWithArchives(control.getKeysDeleted().getNamespaceUid());
      case RULE_CHECKED -> loadWithArchives(control.getRuleChecked().getNamespaceUid());
      case ATTRIBUTES_SET -> load(control.getAttributesSet().getNamespaceUid());
      case SOURCE_RESET -> load(control.getSourceReset().getNamespaceUid());
      default -> {
        boolean ready = true;
        for (AcceptedBatch empty : control.getBatches().getBatchesList()) {
          long uid = empty.getNamespaceUid();
          ready &= state.time.aheadUids().contains(uid) ? loadWithArchives(uid) : load(uid);
        }
        yield ready;
      }
    };
  }

  private boolean loadWithArchives(long uid) {
    if (!load(uid)) {
      return false;
    }
    NamespaceCounts namespace = state.history.isPaging() ? state.namespaces.get(uid) : null;
    return namespace == null || fetchArchives(namespace, Long.MIN_VALUE);
  }

  private static boolean hasUnfetchedArchive(NamespaceCounts namespace) {
    return Iterables.any(namespace.files().pages(), pages -> pages.unfetchedArchive() != null);
  }

  /**
   * Fetches the archives that have buckets after a time, and those that are due to be rewritten.
   */
  private boolean fetchArchives(NamespaceCounts namespace, long fromMillis) {
    boolean ready = true;
    for (BucketPages pages : namespace.files().pages()) {
      Blob archive = pages.unfetchedArchive();
      if (archive != null && (pages.isArchiveDue() || fromMillis < pages.archivedUntilMillis())) {
        ready &= fetch(archive, pages::fetchArchive);
      }
    }
    return ready;
  }

  /** Only for a batch without quotas, whose rows share their base time. */
  private static long lowestTimeMillis(AcceptedBatch batch, BatchColumns columns) {
    long lowest = 0;
    for (int row = 0; row < columns.rows(); row++) {
      lowest =
          row == 0
              ? columns.timeOffsetMillis(row)
              : Math.min(lowest, columns.timeOffsetMillis(row));
    }
    return columns.baseTimeMillis(batch) + lowest;
  }

  /** Runs a step that needs a blob if it has been read, and otherwise adds it to the reads. */
  private boolean fetch(Blob blob, Runnable step) {
    try {
      return state.history.attempt(
          reads(),
          () -> {
            boolean isRead = state.history.request(blob);
            if (isRead) {
              step.run();
            }
            return isRead;
          });
    } catch (IllegalArgumentException corrupt) {
      failure = corrupt;
      return false;
    }
  }

  /** Runs the reads, and records their {@link #failure}. Blocks. */
  public void run() {
    try {
      if (reads != null) {
        reads.runMissing();
      }
      if (lookup != null && !lookedUp) {
        lookup.run();
        lookedUp = true;
      }
    } catch (RuntimeException | OutOfMemoryError e) {
      failure = e;
    }
  }

  /** See {@link DeferredReads#blobBytes}. */
  public long blobBytes() {
    return reads == null ? 0 : reads.blobBytes();
  }

  /** Why a read failed; null if none has. */
  public @Nullable Throwable failure() {
    return failure;
  }

  /** The lookup of a prepared batch; null if it needs none. */
  public @Nullable EventIdLookup lookup() {
    return lookup;
  }

  /** Whether the write should wait for those in flight, which keep too many namespaces loaded. */
  public boolean shouldWait() {
    return state.namespaces.evictor().isOverpinned();
  }

  /** Must be called once the write is applied or rejected. */
  public void release() {
    for (long uid : pinned) {
      state.namespaces.evictor().unpin(uid);
      if (failure != null) {
        state.namespaces.postponeExpiry(uid);
      }
    }
    pinned.clear();
  }
}
