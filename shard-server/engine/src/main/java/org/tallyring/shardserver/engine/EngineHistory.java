package org.tallyring.shardserver.engine;

import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.FileRegion;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.engine.apply.StoredPart;
import org.tallyring.shardserver.engine.apply.StoredParts;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.DeferredReads;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.snapshot.RangeCheckpoint;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * Lets a range's owner flush the engine's head and move history file reads off the writer thread.
 * Neither changes the state that queries and {@link RangeEngine#apply} see. Confined to the range's
 * writer.
 */
public final class EngineHistory {

  private final EngineState state;

  /** The lookups of batches that are admitted and not yet applied. */
  private final IdentityHashMap<AcceptedBatch, EventIdLookup> lookups = new IdentityHashMap<>();

  EngineHistory(EngineState state) {
    this.state = state;
  }

  /** The storage format that the journal has switched the range to. */
  public int format() {
    return state.history.format();
  }

  void useFormat(int format) {
    if (format > StorageFormat.LATEST) {
      throw new IllegalStateException(
          "the journal is in storage format " + format + ", which needs a newer release");
    }
    if (Feature.EVENT_BACKLOGS.isIn(format) && !state.history.has(Feature.EVENT_BACKLOGS)) {
      state.events.resetBacklogs();
    }
    state.history.upgrade(format);
  }

  /** The heap that {@link #freeze} and a checkpoint would free. */
  public long headBytes() {
    return state.head.bytes();
  }

  /** See {@code NamespaceEvictor.awaitsRewrite}. */
  public boolean awaitsRewrite() {
    return state.namespaces.evictor().awaitsRewrite();
  }

  /** Marks the head for the next checkpoint to write to files. */
  public void freeze() {
    state.head.freeze();
  }

  /**
   * Captures a snapshot that writes frozen heads to files and compacts files.
   *
   * @param newFile called on the thread that writes the snapshot
   */
  public RangeCheckpoint checkpoint(int maxChunkBytes, Supplier<HistoryFileWriter> newFile) {
    return new RangeCheckpoint(state, maxChunkBytes, newFile);
  }

  /** Captures a snapshot that references the current files and writes none. */
  public RangeCheckpoint view(int maxChunkBytes) {
    return new RangeCheckpoint(state, maxChunkBytes, null);
  }

  /** The ids of the history files that the state references. */
  public Set<Long> files() {
    return state.historyFiles();
  }

  /** The contents of those files; see {@link StoredParts#capture}. */
  public Supplier<List<StoredPart>> storedParts() {
    return StoredParts.capture(state);
  }

  /**
   * Loads the filters of event ids and request ids, which lookups otherwise do on first use.
   * Blocks.
   *
   * @return by file, the filters that take no heap
   */
  public Map<Long, ByteBuffer> loadFilters() {
    Map<Long, ByteBuffer> mapped = new HashMap<>();
    eventIds().forEach(ids -> ids.loadFilters(mapped));
    state.sessions.runs().loadFilters(mapped);
    return mapped;
  }

  /** The locations of those filters, for a snapshot's reference. */
  public List<FileRegion> filterRegions() {
    return Stream.concat(
            eventIds().flatMap(EventIds::filterRegions), state.sessions.runs().filterRegions())
        .toList();
  }

  /** See {@link EventIds#runHits}. */
  public long eventIdRunHits() {
    return state.namespaces.sizes().total().runHits();
  }

  private Stream<EventIds> eventIds() {
    return state.loaded().stream().map(NamespaceCounts::eventIds).filter(Objects::nonNull);
  }

  /** See {@link History#attempt}. */
  public <T> T attempt(DeferredReads reads, Supplier<T> query) {
    return state.history.attempt(reads, query);
  }

  /** Starts the prefetch of one write. */
  public Prefetch prefetch() {
    return new Prefetch(state, this);
  }

  /** Prepares the lookup of a batch's event ids; null if all known ids are in the head. */
  public @Nullable EventIdLookup lookup(long namespaceUid, BatchColumns columns) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    if (namespace == null || !EventIdColumn.isIn(columns)) {
      return null;
    }
    KeyTable keys = namespace.keys();
    EventIds eventIds = namespace.eventIds();
    EventIdLookup lookup = eventIds == null ? null : eventIds.lookup();
    if (lookup != null) {
      EventIdColumn ids = new EventIdColumn(columns);
      for (int row = 0; row < columns.rows(); row++) {
        EventId id = ids.next();
        if (id != null) {
          int start = columns.keyStart(row);
          int length = columns.keyLength(row);
          lookup.add(
              id, keys.slotOfEventIds(columns.bytes, start, length), columns.bytes, start, length);
        }
      }
    }
    return lookup;
  }

  /**
   * Prepares and registers the lookups for the next entries of a replay, as admission does for the
   * batches in flight. The caller must run them before it applies those entries.
   *
   * @param entries only the last may be other than batches, because it can reassign slots
   */
  public List<EventIdLookup> lookAhead(List<JournalEntry> entries) {
    List<EventIdLookup> prepared = new ArrayList<>();
    BatchColumns columns = new BatchColumns();
    for (JournalEntry entry : entries) {
      for (AcceptedBatch batch : entry.getBatches().getBatchesList()) {
        // In format 3, a new key can take a slot to which stored ids still refer.
        if (Feature.RESERVED_SLOTS.isIn(format()) && hasRuns(batch.getNamespaceUid())) {
          try {
            columns.read(batch.getBatch());
          } catch (InvalidProtocolBufferException malformed) {
            throw new IllegalStateException(
                "the journal holds a batch that cannot be read", malformed);
          }
          EventIdLookup lookup = lookup(batch.getNamespaceUid(), columns);
          if (lookup != null) {
            expect(batch, lookup);
            prepared.add(lookup);
          }
        }
      }
    }
    return prepared;
  }

  /** Discards the registered lookups, so that apply reads the runs itself. */
  public void discardLookups() {
    lookups.clear();
  }

  /** Loads no namespace. */
  private boolean hasRuns(long namespaceUid) {
    HeldNamespace held = state.namespaces.find(namespaceUid);
    NamespaceCounts namespace = held == null ? null : held.counts();
    EventIds ids = namespace == null ? null : namespace.eventIds();
    return ids != null && ids.lookup() != null;
  }

  /** Registers a finished lookup for use when this batch instance is applied. */
  public void expect(AcceptedBatch batch, EventIdLookup lookup) {
    lookups.put(batch, lookup);
  }

  @Nullable EventIdLookup takeLookup(AcceptedBatch batch) {
    return lookups.isEmpty() ? null : lookups.remove(batch);
  }
}
