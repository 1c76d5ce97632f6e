package org.tallyring.shardserver.engine;

import com.google.common.annotations.VisibleForTesting;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AttributesSet;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.RuleChecked;
import org.tallyring.proto.internal.v1.SourceReset;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RowResults;
import org.tallyring.shardserver.engine.apply.BatchApplier;
import org.tallyring.shardserver.engine.apply.HistoryDiscards;
import org.tallyring.shardserver.engine.apply.KeyRemoval;
import org.tallyring.shardserver.engine.apply.TimeReturns;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.dryrun.DryRun;
import org.tallyring.shardserver.engine.layer.LabelOverflow;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.range.NamespaceRestores;
import org.tallyring.shardserver.engine.snapshot.NamespaceCodec;
import org.tallyring.shardserver.engine.snapshot.NamespaceMerge;
import org.tallyring.shardserver.engine.snapshot.SnapshotReader;
import org.tallyring.shardserver.engine.snapshot.WholeStateRestore;
import org.tallyring.shardserver.engine.state.KeySelection;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.time.JournalTime;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;

/**
 * The state machine of one range: a deterministic fold over its journal. Not thread-safe: the
 * range's single writer also serves {@link #reads}.
 *
 * <p>{@link #apply} depends only on the entries, including the definitions in them, and never on a
 * clock or randomness. Recovery, hand-off and restore are therefore all replays. Two engines that
 * applied the same entries, with or without snapshots in between, return the same results and write
 * the same snapshot.
 *
 * <p>Apply does not validate. Journaled batches have passed admission, and may have been
 * acknowledged, so rejecting them would lose data. Only an entry that a correct owner cannot write
 * fails, with {@link IllegalStateException}. The engine must not be used afterwards.
 */
public final class RangeEngine {

  private static final int[] NO_ROWS = {};

  /** Only a batch that was in flight during its namespace's deletion needs the uid. */
  private static final int MAX_DELETED_UIDS = 4_096;

  private final EngineState state;
  private final EngineHistory history;
  private final EngineReads reads;
  private final EngineStats stats;
  private final EngineSnapshots snapshots;
  private final DryRun dryRun;
  private final KeyRemoval removal;
  private final BatchApplier applier;

  private final BatchColumns columns = new BatchColumns();

  private final BitSet skipped = new BitSet();
  private final List<int[]> duplicateRows = new ArrayList<>();
  private final List<@Nullable RowResults> results = new ArrayList<>();
  private KeyMatches lastDeleted = KeyMatches.NONE;
  private List<Integer> lastStaleUpdates = List.of();

  /**
   * Numbers the batches applied by this process. Used only to distinguish one batch from the next.
   */
  private long batches;

  /** Creates an empty engine. To replay a journal, start in {@link StorageFormat#INITIAL}. */
  public RangeEngine(int rangeId, HistoryFiles files, int format) {
    this(new EngineState(rangeId, files, new NamespaceCodec()));
    history.useFormat(format);
  }

  /** Creates an engine for a test or benchmark, in the latest format. It is never flushed. */
  public RangeEngine(int rangeId) {
    this(rangeId, HistoryFiles.NONE, StorageFormat.LATEST);
  }

  private RangeEngine(EngineState state) {
    this.state = state;
    this.history = new EngineHistory(state);
    this.reads = new EngineReads(state);
    this.stats = new EngineStats(state);
    this.snapshots = new EngineSnapshots(state);
    this.dryRun = new DryRun(state);
    this.applier = new BatchApplier(state);
    this.removal = new KeyRemoval(state, () -> ++batches);
    state.events.journalTime(state.time.millis());
  }

  /**
   * Restores an engine from a snapshot.
   *
   * @param chunks the result of {@link EngineSnapshots#write}
   * @throws IllegalArgumentException if the chunks are malformed, or belong to another range or
   *     layout
   */
  public static RangeEngine restore(int rangeId, List<byte[]> chunks, HistoryFiles files) {
    return new RangeEngine(SnapshotReader.read(rangeId, chunks, files));
  }

  /** Restores an engine from a snapshot that references no history files. */
  public static RangeEngine restore(int rangeId, List<byte[]> chunks) {
    return restore(rangeId, chunks, HistoryFiles.NONE);
  }

  public EngineHistory history() {
    return history;
  }

  public EngineReads reads() {
    return reads;
  }

  public EngineStats stats() {
    return stats;
  }

  public EngineSnapshots snapshots() {
    return snapshots;
  }

  public DryRun dryRun() {
    return dryRun;
  }

  /**
   * Applies one journal entry. Headers change nothing.
   *
   * @throws IllegalStateException if the entry skips a producer session's sequence, has an unknown
   *     type, or is malformed
   */
  public void apply(JournalEntry entry) {
    duplicateRows.clear();
    results.clear();
    history.useFormat(entry.getStorageFormat());
    if (entry.getAcceptedAtMillis() != 0 && state.history.has(Feature.TIMED_ENTRIES)) {
      advanceTime(entry.getAcceptedAtMillis(), entry.getUnconfirmedMillis());
      state.namespaces.logSealed();
    }
    switch (entry.getContentCase()) {
      case HEADER -> {}
      case BATCHES -> entry.getBatches().getBatchesList().forEach(this::apply);
      case NAMESPACE_DELETED -> {
        long uid = entry.getNamespaceDeleted().getNamespaceUid();
        state.restores.drop(uid);
        HeldNamespace deleted = state.namespaces.remove(uid);
        markDeleted(uid, entry.getNamespaceDeleted().getReplaced());
        if (deleted != null && state.history.has(Feature.ERASED_EVENTS)) {
          eraseEvents(deleted.name());
        }
      }
      case NAMESPACE_DEFINED -> define(entry.getNamespaceDefined().getDefinition());
      case NAMESPACE_RESTORED -> {
        boolean served =
            state.namespaces.find(entry.getNamespaceRestored().getNamespaceUid()) != null;
        if (!served && entry.getNamespaceRestored().getWholeState()) {
          WholeStateRestore.apply(state, entry.getNamespaceRestored());
        } else if (!served) {
          long added =
              state.restores.apply(
                  entry.getNamespaceRestored(),
                  state.history,
                  (namespace, pieces) -> NamespaceMerge.merge(namespace, pieces, state));
          state.absoluteSum = AbsoluteSum.add(state.absoluteSum, added);
        }
      }
      case KEYS_DELETED -> {
        // Only the entry's own time says how far it is confirmed.
        if (entry.getAcceptedAtMillis() == 0 || !state.history.has(Feature.CONFIRMED_TIME)) {
          advanceTime(entry.getKeysDeleted().getAcceptedAtMillis(), 0);
          state.namespaces.logSealed();
        }
        delete(entry.getKeysDeleted());
      }
      case ATTRIBUTES_SET -> setAttributes(entry.getAttributesSet());
      case TIME_RETURNED -> TimeReturns.apply(state, entry.getTimeReturned());
      case SOURCE_RESET -> reset(entry.getSourceReset());
      case BATCH_REJECTED ->
          state.rejections.add(
              entry.getBatchRejected().toBuilder()
                  .setRejectedAtMillis(state.time.millis())
                  .build());
      case HISTORY_DISCARDED ->
          HistoryDiscards.apply(state, entry.getHistoryDiscarded(), ++batches);
      case SNAPSHOT_COMPLETED -> state.events.snapshotTaken(entry.getSnapshotCompleted());
      case RULE_CHECKED -> apply(entry.getRuleChecked());
      case UPTIME -> state.events.rules().addUptime(entry.getUptime());
      case CONTENT_NOT_SET ->
          throw new IllegalStateException("the journal has an entry of an unknown type");
    }
  }

  private void markDeleted(long uid, boolean replaced) {
    state.deletedNamespaceUids.add(uid);
    state.time.aheadUids().remove(uid);
    if (state.history.has(Feature.NAMESPACE_SESSIONS)) {
      // The restored counts may include a request that is still being retried.
      if (!replaced || !state.history.has(Feature.REQUEST_CONTEXTS)) {
        state.sessions.removeRequests(uid, state.time.millis());
        state.rejections.removeRequests(uid);
      }
      while (state.deletedNamespaceUids.size() > MAX_DELETED_UIDS) {
        state.deletedNamespaceUids.remove(state.deletedNamespaceUids.iterator().next());
      }
    }
  }

  /** Events name their namespace, so those of a successor with the same name must stay. */
  private void eraseEvents(String namespace) {
    if (state.namespaces.named(namespace) == null) {
      state.events.removeNamespace(namespace);
    }
  }

  private void define(NamespaceDefinition definition) {
    long uid = definition.getUid();
    if (!state.deletedNamespaceUids.contains(uid)) {
      activateNamespace(state.restores.finish(definition), definition);
      TimeReturns.follow(state, uid);
      NamespaceCounts namespace = state.namespaces.forWriting(uid, definition.getName());
      // Rule states name their namespace, which may have replaced a deleted one.
      if (namespace.definitionRevision() == NamespaceCounts.UNDEFINED) {
        state.events.rules().retain(namespace.name(), List.of());
      }
      int expiryDay = KeyRemoval.expiryDay(namespace);
      boolean hadCounts = !namespace.metrics().isEmpty();
      if (namespace.define(definition, state.ttlStartMillis(), state.events)) {
        state.redefinitions += hadCounts ? 1 : 0;
        state.events.rules().retain(namespace.name(), definition.getRulesList());
        state.events.metricsUpdated(namespace.name(), definition.getRevision());
        removal.expire(namespace, expiryDay);
        state.namespaces.rescheduleSealing(uid);
        state.head.pageOutIfDue(namespace);
      }
    }
  }

  private void advanceTime(long acceptedAtMillis, long unconfirmedMillis) {
    state.time.advance(acceptedAtMillis, unconfirmedMillis, state.increments);
    state.events.journalTime(state.time.millis());
    state.rejections.expire(state.time.confirmedMillis());
  }

  private void delete(KeysDeleted entry) {
    lastDeleted = KeyMatches.NONE;
    NamespaceCounts namespace = state.namespaces.forWriting(entry.getNamespaceUid());
    if (namespace != null) {
      KeySelection keys = KeySelection.of(namespace, entry);
      lastDeleted = KeyMatches.of(namespace, keys);
      removal.delete(namespace, keys, entry.getMetric());
    }
  }

  private void setAttributes(AttributesSet entry) {
    NamespaceCounts namespace = state.namespaces.forWriting(entry.getNamespaceUid());
    lastStaleUpdates =
        namespace == null
            ? List.of()
            : namespace.attributesForWriting().apply(entry.getUpdatesList());
  }

  /**
   * The indexes of the updates that the last {@link AttributesSet} entry skipped for their
   * versions.
   */
  public List<Integer> lastStaleUpdates() {
    return lastStaleUpdates;
  }

  /** Whether the range has deleted a namespace, so that its batches no longer count. */
  public boolean isDeleted(long namespaceUid) {
    return state.deletedNamespaceUids.contains(namespaceUid);
  }

  /** The keys that the last {@link KeysDeleted} entry removed. */
  public KeyMatches lastDeleted() {
    return lastDeleted;
  }

  /** Increases whenever keys are deleted or expire. */
  public long deletions() {
    return removal.deletions();
  }

  private void reset(SourceReset entry) {
    NamespaceCounts namespace = state.namespaces.forWriting(entry.getNamespaceUid());
    if (namespace != null) {
      namespace.sources().resetUndone(new SourcePositions.Part(entry.getSource(), entry.getPart()));
    }
  }

  /**
   * Activates a restored namespace and drops the one that it replaces, at a single journal
   * position.
   */
  private void activateNamespace(
      NamespaceRestores.@Nullable Restore restored, NamespaceDefinition definition) {
    if (restored != null) {
      NamespaceCounts counts = restored.counts();
      state.namespaces.put(counts);
      if (state.history.has(Feature.CONFIRMED_TIME) && state.time.millis() > 0) {
        // The snapshot may have been taken while a clock was ahead.
        TimeReturns.rewind(state, counts.uid(), state.time.millis());
      }
      state.events.rules().retain(counts.name(), List.of());
      state.events.snapshotRestored(counts.name(), restored.snapshot(), counts.keys().size());
    }
    long replaced = definition.getReplacesUid();
    if (replaced != 0) {
      state.namespaces.remove(replaced);
      markDeleted(replaced, definition.getFormerUidsList().contains(replaced));
    }
  }

  private void apply(RuleChecked check) {
    NamespaceCounts namespace = state.namespaces.get(check.getNamespaceUid());
    if (namespace != null) {
      namespace.thresholds().apply(check, namespace, state.events);
    }
  }

  private void apply(AcceptedBatch accepted) {
    EventIdLookup lookup = history.takeLookup(accepted);
    read(accepted);
    advanceTime(accepted.getAcceptedAtMillis(), accepted.getUnconfirmedMillis());
    state.sessions.sweep(state.time.confirmedMillis());
    if (!accepted.getSessionId().isEmpty()) {
      advanceSession(accepted.getSessionId(), accepted.getNamespaceUid());
    } else if (columns.increments() == 0) {
      // No batch may follow a clock entry to continue the purge.
      state.sessions.purge();
    }
    long uid = accepted.getNamespaceUid();
    if (state.deletedNamespaceUids.contains(uid)) {
      duplicateRows.add(NO_ROWS);
      results.add(null);
      return;
    }
    TimeReturns.follow(state, uid);
    NamespaceCounts namespace = state.namespaces.forWriting(uid, columns.namespace());
    state.namespaces.logSealed();
    batches++;
    skipped.clear();
    int expiryDay = KeyRemoval.expiryDay(namespace);
    RowResults.Builder rowResults = columns.hasResults() ? RowResults.newBuilder() : null;
    long added = applier.apply(namespace, accepted, columns, batches, skipped, rowResults, lookup);
    addOutcome(accepted.getSessionId(), rowResults);
    retainForRequest(accepted.getSessionId());
    state.absoluteSum = AbsoluteSum.add(state.absoluteSum, added);
    state
        .events
        .hits()
        .sample(accepted, columns, state.increments + 1, state.time.millis(), skipped);
    // A skipped row has an event id, a source position or a quota, so it is exactly one increment.
    state.increments += columns.increments() - skipped.cardinality();
    removal.expire(namespace, expiryDay);
    state.head.pageOutIfDue(namespace);
  }

  private void advanceSession(ByteString id, long uid) {
    long fingerprint = columns.requestFingerprint();
    boolean scoped = state.history.has(Feature.NAMESPACE_SESSIONS);
    if (scoped && fingerprint != 0 && state.deletedNamespaceUids.contains(uid)) {
      return;
    }
    // Older snapshots do not store the namespace of a producer session.
    long storedUid = scoped || fingerprint != 0 ? uid : 0;
    state.sessions.advance(id, columns.sequence(), state.time.millis(), storedUid, fingerprint);
  }

  private void addOutcome(ByteString sessionId, RowResults.@Nullable Builder rowResults) {
    if (rowResults == null) {
      duplicateRows.add(skipped.isEmpty() ? NO_ROWS : skipped.stream().toArray());
      results.add(null);
      return;
    }
    BitSet duplicates = (BitSet) skipped.clone();
    rowResults.getRejectedRowsList().forEach(duplicates::clear);
    duplicates.stream().forEach(rowResults::addDuplicateRows);
    RowResults built = rowResults.build();
    duplicateRows.add(duplicates.stream().toArray());
    results.add(built);
    if (!sessionId.isEmpty()) {
      state.sessions.retain(sessionId, columns.sequence(), built.toByteString());
    }
  }

  /** Retains what the retry of a request needs besides the batch's results. Usually nothing. */
  private void retainForRequest(ByteString sessionId) {
    if (sessionId.isEmpty()
        || columns.requestFingerprint() == 0
        || !state.history.has(Feature.REQUEST_CONTEXTS)) {
      return;
    }
    RowResults.Builder retained = RowResults.newBuilder();
    if (!columns.hasResults()) {
      skipped.stream().forEach(retained::addDuplicateRows);
    }
    if (!columns.requestContext().isEmpty()) {
      retained.setRequestContext(columns.requestContext());
    }
    if (retained.hasRequestContext() || retained.getDuplicateRowsCount() > 0) {
      state.sessions.retain(sessionId, columns.sequence(), retained.build().toByteString());
    }
  }

  private void read(AcceptedBatch accepted) {
    try {
      columns.read(accepted.getBatch());
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("the journal holds a batch that cannot be read", malformed);
    }
    if (!state.history.has(Feature.RECOVERED_BATCHES)) {
      columns.ignoreRecovered();
    }
  }

  /**
   * Returns the rows skipped as duplicates by event id or source position, in ascending order.
   *
   * @param batch the index of a batch in the last applied entry
   */
  public int[] duplicateRows(int batch) {
    return duplicateRows.get(batch).clone();
  }

  /** As {@link #duplicateRows}, plus the rows that were above their quotas. */
  public int[] skippedRows(int batch) {
    RowResults ofRows = results.get(batch);
    if (ofRows == null) {
      return duplicateRows(batch);
    }
    IntStream rejected = ofRows.getRejectedRowsList().stream().mapToInt(row -> row);
    return IntStream.concat(IntStream.of(duplicateRows.get(batch)), rejected).sorted().toArray();
  }

  /**
   * Returns the results of a batch; null unless it has quotas or returns counts.
   *
   * @param batch the index of a batch in the last applied entry
   */
  public @Nullable RowResults results(int batch) {
    return results.get(batch);
  }

  /** Frees heap without changing any result; see {@code NamespaceEvictor.evict}. */
  public void evict(long spareBytes, long freeBytes, long nowMillis) {
    state.namespaces.evictor().evict(spareBytes, freeBytes, nowMillis);
  }

  /** For an engine outside the memory budget; see {@code NamespaceEvictor.limitLoaded}. */
  public void limitLoaded(long bytes) {
    state.namespaces.evictor().limitLoaded(bytes);
  }

  /** Evicts namespaces even if they are few and in use. */
  @VisibleForTesting
  public void evictAll() {
    state.namespaces.evictor().evictAll();
  }

  /** Sets the fraction of increments that are sampled as hit events. Initially 0. */
  public void sampleHits(double rate) {
    state.events.hits().rate(rate);
  }

  /**
   * Returns an entry that expires deduplication state while no increments are accepted, or null if
   * none can expire. Freeing all expired ids may take several entries.
   */
  public @Nullable JournalEntry clockEntry(long nowMillis, long unconfirmedMillis) {
    return ClockEntries.entry(state, nowMillis, unconfirmedMillis);
  }

  /** The time of the applied entries, for reading. */
  public JournalTime time() {
    return state.time;
  }

  public @Nullable LabelOverflow lastLabelOverflow() {
    return state.history.lastOverflow();
  }
}
