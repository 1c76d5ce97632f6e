package org.tallyring.shardserver.engine;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.KeysDeleted;
import org.tallyring.proto.internal.v1.SourceReset;
import org.tallyring.proto.v1.CountedRows;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.proto.v1.SourcePosition;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.batch.BatchViolation;
import org.tallyring.shardserver.engine.batch.IdentifiedRow;
import org.tallyring.shardserver.engine.batch.PositionColumn;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.CountSum;
import org.tallyring.shardserver.engine.counts.Ranking;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.RequestIdentity;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.event.EventPage;
import org.tallyring.shardserver.engine.event.EventQuery;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.engine.query.RankingPublisher;
import org.tallyring.shardserver.engine.query.ScanReads;
import org.tallyring.shardserver.engine.snapshot.CapturedSnapshot;
import org.tallyring.shardserver.engine.snapshot.NamespaceMerge;
import org.tallyring.shardserver.engine.snapshot.SnapshotReader;
import org.tallyring.shardserver.engine.snapshot.SnapshotWriter;
import org.tallyring.shardserver.engine.snapshot.StateComparison;
import org.tallyring.shardserver.engine.snapshot.StateDifferences;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.HistoryDiscards;
import org.tallyring.shardserver.engine.state.KeyRemoval;
import org.tallyring.shardserver.engine.state.KeySelection;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.MetricStats;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.NamespaceRestores;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/**
 * The state machine of one range: a deterministic fold over its journal. Not thread-safe: the
 * range's single writer also serves reads, and passes the result of {@link #publish} to other
 * threads.
 *
 * <p>{@link #apply} depends only on the entries, including the definitions in them, and never on a
 * clock or randomness. Recovery, hand-off and restore are therefore all replays. Two engines that
 * applied the same entries, with or without snapshots in between, return the same results and write
 * the same snapshot.
 *
 * <p>Apply does not validate. Journaled batches have passed {@link BatchValidator} and the overflow
 * checks, and may have been acknowledged, so rejecting them would lose data. Only an entry that a
 * correct owner cannot write fails, with {@link IllegalStateException}. The engine must not be used
 * afterwards.
 */
public final class RangeEngine {

  /** The {@link #definitionRevision} of a namespace without a definition. */
  public static final long UNDEFINED = NamespaceCounts.UNDEFINED;

  private static final int[] NO_ROWS = {};

  private final EngineState state;
  private final EngineHistory history;
  private final KeyRemoval removal;
  private final RankingPublisher publisher = new RankingPublisher();
  private final BatchColumns columns = new BatchColumns();
  private final RowBlock rows = new RowBlock();

  private final BitSet duplicates = new BitSet();
  private final List<int[]> duplicateRows = new ArrayList<>();
  private KeyMatches lastDeleted = KeyMatches.NONE;

  /** Scratch space for summing buckets; all zeros between queries. */
  private final CountSum sum = new CountSum();

  /**
   * Numbers the batches applied by this process. Used only to distinguish one batch from the next.
   */
  private long batches;

  /** No window becomes final before this journal time. Recomputed after a restore. */
  private long nextSealMillis = Long.MIN_VALUE;

  public RangeEngine(int rangeId, HistoryFiles files) {
    this(new EngineState(rangeId, files));
  }

  /** Creates an empty engine that is never flushed. */
  public RangeEngine(int rangeId) {
    this(rangeId, HistoryFiles.NONE);
  }

  private RangeEngine(EngineState state) {
    this.state = state;
    this.history = new EngineHistory(state);
    this.removal = new KeyRemoval(state, () -> ++batches);
    state.events.journalTime(state.journalTimeMillis);
  }

  /**
   * Restores an engine from a snapshot.
   *
   * @param chunks the result of {@link #snapshot}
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

  /**
   * Applies one journal entry. Headers change nothing.
   *
   * @throws IllegalStateException if the entry skips a producer session's sequence, has an unknown
   *     type, or is malformed
   */
  public void apply(JournalEntry entry) {
    duplicateRows.clear();
    history.useFormat(entry.getStorageFormat());
    if (entry.getAcceptedAtMillis() != 0 && state.history.isAtLeast(StorageFormat.V4)) {
      advanceTime(entry.getAcceptedAtMillis());
    }
    switch (entry.getContentCase()) {
      case HEADER -> {}
      case BATCHES -> entry.getBatches().getBatchesList().forEach(this::apply);
      case NAMESPACE_DELETED -> {
        long uid = entry.getNamespaceDeleted().getNamespaceUid();
        state.restores.drop(uid);
        NamespaceCounts deleted = state.namespaces.remove(uid);
        state.deletedNamespaceUids.add(uid);
        if (deleted != null && state.history.isAtLeast(StorageFormat.V4)) {
          eraseEvents(deleted.name());
        }
      }
      case NAMESPACE_DEFINED -> define(entry.getNamespaceDefined().getDefinition());
      case NAMESPACE_RESTORED -> {
        if (!state.namespaces.containsKey(entry.getNamespaceRestored().getNamespaceUid())) {
          long added =
              state.restores.apply(
                  entry.getNamespaceRestored(),
                  state.history,
                  (namespace, pieces) ->
                      NamespaceMerge.merge(namespace, pieces, state.ttlStartMillis()));
          state.absoluteSum = AbsoluteSum.add(state.absoluteSum, added);
        }
      }
      case KEYS_DELETED -> delete(entry.getKeysDeleted());
      case SOURCE_RESET -> reset(entry.getSourceReset());
      case BATCH_REJECTED ->
          state.rejections.add(
              entry.getBatchRejected().toBuilder()
                  .setRejectedAtMillis(state.journalTimeMillis)
                  .build());
      case HISTORY_DISCARDED ->
          HistoryDiscards.apply(state, entry.getHistoryDiscarded(), ++batches);
      case CONTENT_NOT_SET ->
          throw new IllegalStateException("the journal has an entry of an unknown type");
    }
  }

  /** Events name their namespace, so those of a successor with the same name must stay. */
  private void eraseEvents(String namespace) {
    if (state.namespaces.values().stream().noneMatch(other -> other.name().equals(namespace))) {
      state.events.removeThresholdEvents(namespace, key -> true);
    }
  }

  private void define(NamespaceDefinition definition) {
    long uid = definition.getUid();
    if (!state.deletedNamespaceUids.contains(uid)) {
      activateNamespace(state.restores.finish(definition), definition);
      NamespaceCounts namespace =
          state.namespaces.computeIfAbsent(
              uid, absent -> new NamespaceCounts(absent, definition.getName(), state.history));
      int expiryDay = KeyRemoval.expiryDay(namespace);
      if (namespace.define(definition, state.ttlStartMillis(), state.events)) {
        state.events.metricsUpdated(namespace.name(), definition.getRevision());
        removal.expire(namespace, expiryDay);
        nextSealMillis = Long.MIN_VALUE;
      }
    }
  }

  private void advanceTime(long acceptedAtMillis) {
    state.journalTimeMillis = Math.max(state.journalTimeMillis, acceptedAtMillis);
    state.events.journalTime(state.journalTimeMillis);
    state.rejections.expire(state.journalTimeMillis);
    logSealed();
  }

  private void delete(KeysDeleted entry) {
    advanceTime(entry.getAcceptedAtMillis());
    lastDeleted = KeyMatches.NONE;
    NamespaceCounts namespace = state.namespaces.get(entry.getNamespaceUid());
    if (namespace != null) {
      KeySelection keys = KeySelection.of(namespace, entry);
      lastDeleted = KeyMatches.of(namespace, keys);
      removal.delete(namespace, keys);
    }
  }

  /** The keys that an entry would delete now. */
  public KeyMatches matches(KeysDeleted entry) {
    NamespaceCounts namespace = state.namespaces.get(entry.getNamespaceUid());
    return namespace == null
        ? KeyMatches.NONE
        : KeyMatches.of(namespace, KeySelection.of(namespace, entry));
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
    NamespaceCounts namespace = state.namespaces.get(entry.getNamespaceUid());
    if (namespace != null) {
      namespace.sources().resetUndone(new SourcePositions.Part(entry.getSource(), entry.getPart()));
    }
  }

  /** Returns the rows that each metric has counted from the source part in the entry. */
  public List<CountedRows> countedRows(SourceReset entry) {
    NamespaceCounts namespace = state.namespaces.get(entry.getNamespaceUid());
    return namespace == null
        ? List.of()
        : namespace
            .countedRows(new SourcePositions.Part(entry.getSource(), entry.getPart()))
            .stream()
            .map(rows -> rows.setRangeId(state.rangeId).build())
            .toList();
  }

  /**
   * Activates a restored namespace and drops the one that it replaces, at a single journal
   * position.
   */
  private void activateNamespace(
      NamespaceRestores.@Nullable Restore restored, NamespaceDefinition definition) {
    if (restored != null) {
      NamespaceCounts counts = restored.counts();
      state.namespaces.put(counts.uid(), counts);
      state.events.snapshotRestored(counts.name(), restored.snapshot(), counts.keys().size());
    }
    long replaced = definition.getReplacesUid();
    if (replaced != 0) {
      state.namespaces.remove(replaced);
      state.deletedNamespaceUids.add(replaced);
    }
  }

  private void apply(AcceptedBatch accepted) {
    EventIdLookup lookup = history.takeLookup(accepted);
    read(accepted);
    state.journalTimeMillis = Math.max(state.journalTimeMillis, accepted.getAcceptedAtMillis());
    state.events.journalTime(state.journalTimeMillis);
    state.sessions.sweep(state.journalTimeMillis);
    state.rejections.expire(state.journalTimeMillis);
    if (!accepted.getSessionId().isEmpty()) {
      state.sessions.advance(
          accepted.getSessionId(),
          columns.sequence(),
          state.journalTimeMillis,
          RequestIdentity.of(accepted.getNamespaceUid(), columns.requestFingerprint()));
    }
    long uid = accepted.getNamespaceUid();
    if (state.deletedNamespaceUids.contains(uid)) {
      duplicateRows.add(NO_ROWS);
      return;
    }
    NamespaceCounts namespace =
        state.namespaces.computeIfAbsent(
            uid,
            absent -> {
              nextSealMillis = Long.MIN_VALUE;
              return new NamespaceCounts(absent, columns.namespace(), state.history);
            });
    logSealed();
    batches++;
    duplicates.clear();
    int expiryDay = KeyRemoval.expiryDay(namespace);
    long added =
        namespace.add(
            accepted,
            columns,
            batches,
            state.increments,
            state.journalTimeMillis,
            rows,
            duplicates,
            state.events,
            lookup);
    duplicateRows.add(duplicates.isEmpty() ? NO_ROWS : duplicates.stream().toArray());
    state.absoluteSum = AbsoluteSum.add(state.absoluteSum, added);
    state
        .events
        .hits()
        .sample(accepted, columns, state.increments + 1, state.journalTimeMillis, duplicates);
    // A duplicate row has an event id or a source position, so it is exactly one increment.
    state.increments += columns.increments() - duplicates.cardinality();
    removal.expire(namespace, expiryDay);
  }

  private void read(AcceptedBatch accepted) {
    try {
      columns.read(accepted.getBatch());
    } catch (InvalidProtocolBufferException malformed) {
      throw new IllegalStateException("the journal holds a batch that cannot be read", malformed);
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

  /**
   * Whether the row's event id is known with a different payload at {@code acceptedAtMillis}.
   * Covers only the applied state; the caller must check batches in flight.
   */
  public boolean contradicts(
      long namespaceUid, IdentifiedRow row, long acceptedAtMillis, @Nullable EventIdLookup lookup) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace != null
        && namespace.verdict(
                row.key().toByteArray(), row.id(), row.payload(), acceptedAtMillis, lookup)
            == EventIdTable.Verdict.CONTRADICTION;
  }

  /** Logs an event for each window that became final, in all namespaces. */
  private void logSealed() {
    if (state.journalTimeMillis >= nextSealMillis) {
      nextSealMillis = Long.MAX_VALUE;
      for (NamespaceCounts namespace : state.namespaces.values()) {
        nextSealMillis =
            Math.min(nextSealMillis, namespace.logSealed(state.journalTimeMillis, state.events));
      }
    }
  }

  /**
   * Captures the whole state, including the contents of its history files. Another thread can
   * serialize it while this engine continues.
   *
   * @param maxChunkBytes at least {@value SnapshotWriter#MIN_CHUNK_BYTES}
   */
  public CapturedSnapshot cut(int maxChunkBytes) {
    return SnapshotWriter.cut(state, maxChunkBytes);
  }

  /**
   * Serializes the whole state.
   *
   * @param maxChunkBytes at least {@value SnapshotWriter#MIN_CHUNK_BYTES}
   * @return chunks of length-delimited {@code SnapshotPiece}s; no piece spans two chunks
   * @throws IllegalArgumentException if an indivisible piece is larger than a chunk
   */
  public List<byte[]> snapshot(int maxChunkBytes) {
    return cut(maxChunkBytes).write();
  }

  /**
   * Compares a stored snapshot with this state, which must be a replay of the same entries.
   * Compares bytes first, and individual counts only if the bytes differ.
   *
   * @param maxChunkBytes the chunk size limit of the stored snapshot
   * @param maxDifferences how many differences to list
   * @throws IllegalArgumentException if the snapshot differs and is malformed
   */
  public StateDifferences differencesOf(
      List<byte[]> stored, int maxChunkBytes, int maxDifferences) {
    return SnapshotReader.isSame(stored, history.view(maxChunkBytes).cut().write())
        ? StateDifferences.NONE
        : StateComparison.compare(
            SnapshotReader.read(state.rangeId, stored, state.history.files()),
            state,
            maxDifferences);
  }

  /**
   * Captures one namespace for a named snapshot, to be serialized on another thread. Returns null
   * if the range has no state for it.
   *
   * @param maxChunkBytes as for {@link #cut(int)}
   */
  public @Nullable CapturedSnapshot cutNamespace(long namespaceUid, int maxChunkBytes) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace == null ? null : SnapshotWriter.cut(namespace, maxChunkBytes);
  }

  /** The number of distinct keys in a namespace. */
  public long keys(long namespaceUid) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace == null ? 0 : namespace.keys().keyCount();
  }

  /**
   * The sequence of the last applied piece of a restore in progress; 0 if there is none, or if a
   * piece failed. The namespace is not served until its definition is applied.
   */
  public long restoredUpTo(long namespaceUid) {
    return state.restores.lastSequence(namespaceUid);
  }

  /** The newest definitions of all namespaces that have one. */
  public List<NamespaceDefinition> definitions() {
    return state.namespaces.values().stream()
        .filter(namespace -> namespace.definitionRevision() != UNDEFINED)
        .map(NamespaceCounts::definition)
        .toList();
  }

  /**
   * For each part of a source, the position up to which all keys of this range have been counted.
   */
  public List<SourcePosition> sourcePositions(long namespaceUid, String source) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null
        ? List.of()
        : namespace.sourcePositions(source).stream()
            .map(position -> position.setRangeId(state.rangeId).build())
            .toList();
  }

  /**
   * Checks a batch's source parts against this state. Returns a violation if the namespace would
   * exceed its limit of parts, which never expire, or if the producer read its positions before the
   * namespace was replaced by a restore. Otherwise returns null.
   */
  public @Nullable BatchViolation sourcesViolation(long namespaceUid, BatchColumns columns) {
    for (SourcePart part : columns.sourceParts()) {
      if (part.getNamespaceUid() != 0 && part.getNamespaceUid() != namespaceUid) {
        return BatchViolation.of(
            ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT,
            "source_parts",
            "source_parts: the namespace was replaced after these"
                + " positions were read. Read the source again from its start;"
                + " records that are already counted are deduplicated");
      }
    }
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    SourcePositions known = namespace == null ? new SourcePositions() : namespace.sources();
    int parts = PositionColumn.isIn(columns) ? known.sizeWith(PositionColumn.parts(columns)) : 0;
    return parts <= SourcePositions.MAX_PARTS
        ? null
        : BatchViolation.of(
            ErrorReason.ERROR_REASON_BAD_SIZE,
            "source_parts",
            "source_parts: "
                + parts
                + " in the namespace (expected: at most "
                + SourcePositions.MAX_PARTS
                + ")");
  }

  /**
   * The last sequence applied in a producer session, or -1 if the session is unknown or expired.
   */
  public long lastSequence(ByteString sessionId) {
    return state.sessions.lastSequence(sessionId);
  }

  /** The encoded response of a batch whose rejection is final; null for any other batch. */
  public @Nullable ByteString finalRejection(ByteString sessionId, long sequence) {
    return state.rejections.response(sessionId, sequence);
  }

  /**
   * The request that a session id stands for; null for an unknown session or a producer session.
   */
  public @Nullable RequestIdentity request(ByteString sessionId) {
    return state.sessions.request(sessionId);
  }

  /**
   * A constant-time, conservative check for 64-bit overflow. If it returns true, {@link
   * #overflowingRows} gives the exact result.
   *
   * @param absoluteSumPending the sum of the absolute values of all deltas that are not applied yet
   */
  public boolean couldOverflow(long absoluteSumPending) {
    return absoluteSumPending < 0 || absoluteSumPending > Long.MAX_VALUE - state.absoluteSum;
  }

  /**
   * Returns the rows, in ascending order, that would overflow a count in a retained bucket if the
   * other rows were applied in order. Slow. Exact only for the applied state, so no other batch may
   * be in flight.
   */
  public int[] overflowingRows(AcceptedBatch batch, BatchColumns columns) {
    return new OverflowCheck(state, columns).overflowingRows(batch);
  }

  /** The check of a batch against the minimums of its metrics; null if they have none. */
  public @Nullable MinimumCheck minimumCheck(NamespaceDefinition namespace, BatchColumns columns) {
    return MinimumCheck.of(state, namespace, columns);
  }

  /**
   * The count of a key in an interval, or 0 if there is none.
   *
   * @param interval must be retained (see {@link #kept}), or counts are missing. The same holds for
   *     the other interval queries
   */
  public long count(long namespaceUid, String metric, Interval interval, byte[] key) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? 0 : counts.count(interval, key);
  }

  /** The count of a key in each bucket of an interval, oldest first. */
  public long[] series(long namespaceUid, String metric, Interval interval, byte[] key) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? new long[interval.size()] : counts.series(interval, key);
  }

  /** How many batches corrected the buckets of an interval after they were final. */
  public long revision(long namespaceUid, String metric, Interval interval) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? 0 : counts.revision(interval);
  }

  /** The top {@code k} keys of an interval. */
  public Ranking ranking(long namespaceUid, String metric, Interval interval, int k) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? Ranking.EMPTY : counts.ranking(interval, k, sum);
  }

  /**
   * The retention cutoff of a level in a namespace. Buckets from this time on are complete. It
   * never decreases.
   *
   * @return {@link Long#MIN_VALUE} if no bucket has expired
   */
  public long keptFrom(long namespaceUid, WindowLevel level) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? RetentionCutoffs.NONE : namespace.edges().of(level);
  }

  /**
   * Returns the times from which a metric's counts are complete, at the interval's resolution and
   * at coarser ones. A sliding window retains nothing before its horizon. Base-resolution buckets
   * can be assembled from the metric's shorter buckets. If they cannot, only increments after a
   * swap to that resolution are available.
   */
  public KeptBuckets kept(long namespaceUid, String metric, Interval interval) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? KeptBuckets.EVERYTHING : namespace.kept(metric, interval);
  }

  /** The accuracy of an interval's counts. */
  public CountQuality quality(long namespaceUid, String metric, Interval interval) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? CountQuality.EXACT : counts.quality(interval);
  }

  /** The statistics of a metric. Slow: visits every bucket. */
  public MetricStats stats(long namespaceUid, String metric) {
    NamespaceCounts namespace = state.held(namespaceUid);
    MetricCounts counts = namespace == null ? null : namespace.metric(metric);
    return namespace == null || counts == null
        ? new MetricStats(0, 0, 0, 0, 0, 0)
        : stats(namespace, counts);
  }

  private static MetricStats stats(NamespaceCounts namespace, MetricCounts metric) {
    LabelledCounts labelled = namespace.labelled(metric.name());
    return labelled == null
        ? metric.stats()
        : metric.stats().plusBytes(labelled.size().bytes(), labelled.counts().diskBytes());
  }

  /** The statistics of every metric counted in this range. Slow, like {@link #stats}. */
  public List<MetricSummary> accounts() {
    List<MetricSummary> accounts = new ArrayList<>();
    for (NamespaceCounts namespace : state.namespaces.values()) {
      for (MetricCounts metric : namespace.metrics()) {
        accounts.add(
            new MetricSummary(
                namespace.name(),
                metric.name(),
                metric.strategy().name(),
                stats(namespace, metric)));
      }
    }
    return accounts;
  }

  /** The lifetime counters of every metric counted in this range. */
  public List<MetricCounters> tallies() {
    List<MetricCounters> tallies = new ArrayList<>();
    for (NamespaceCounts namespace : state.namespaces.values()) {
      for (MetricCounts metric : namespace.metrics()) {
        tallies.add(
            new MetricCounters(
                namespace.uid(),
                namespace.name(),
                metric.name(),
                metric.hits(),
                metric.prunedEver(),
                metric.lateIncrements(),
                metric.beyondRetention()));
      }
    }
    return tallies;
  }

  /** The names of the namespaces that have state in this range, by uid. */
  public Map<Long, String> namespaces() {
    Map<Long, String> names = new HashMap<>();
    state.namespaces.values().forEach(each -> names.put(each.uid(), each.name()));
    return names;
  }

  /** The newest definition of a namespace in the journal, or null. */
  public @Nullable NamespaceDefinition definition(long namespaceUid) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace == null || namespace.definitionRevision() == UNDEFINED
        ? null
        : namespace.definition();
  }

  /**
   * The revision of the newest journaled definition of a namespace, or {@link #UNDEFINED}. A
   * definition takes effect exactly at its journal position.
   */
  public long definitionRevision(long namespaceUid) {
    NamespaceCounts namespace = state.namespaces.get(namespaceUid);
    return namespace == null ? UNDEFINED : namespace.definitionRevision();
  }

  /** How many increments of a metric arrived after their hour was final. */
  public long lateIncrements(long namespaceUid, String metric) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? 0 : counts.lateIncrements();
  }

  /** How many increments of a metric were too old for at least one bucket. */
  public long beyondRetention(long namespaceUid, String metric) {
    MetricCounts counts = state.metric(namespaceUid, metric);
    return counts == null ? 0 : counts.beyondRetention();
  }

  /** How many increments of all current metrics arrived after their hour was final. */
  public long lateIncrements() {
    return sumOverMetrics(MetricCounts::lateIncrements);
  }

  /** How many increments of all current metrics were too old for at least one bucket. */
  public long beyondRetention() {
    return sumOverMetrics(MetricCounts::beyondRetention);
  }

  private long sumOverMetrics(ToLongFunction<MetricCounts> counter) {
    return state.namespaces.values().stream()
        .flatMap(namespace -> namespace.metrics().stream())
        .mapToLong(counter)
        .sum();
  }

  public ScanReads scans() {
    return new ScanReads(state);
  }

  /** The highest event time seen in a namespace, or {@link Long#MIN_VALUE} if there is none. */
  public long watermarkMillis(long namespaceUid) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null ? Long.MIN_VALUE : namespace.watermarkMillis();
  }

  /**
   * Returns the top-k rankings of all metrics for the open windows: those that contain {@code
   * nowMillis}, and all time. Scans only windows that changed since the last call.
   *
   * @return the same instance as the last call if nothing changed
   */
  public PublishedRankings publish(long nowMillis, int k) {
    return publish(nowMillis, k, RankingFloors.NO_FLOORS);
  }

  /** Like {@link #publish(long, int)}, but may omit keys whose counts are below the floors. */
  public PublishedRankings publish(long nowMillis, int k, RankingFloors floors) {
    return publish(nowMillis, k, floors, Long.MAX_VALUE);
  }

  /**
   * Like {@link #publish(long, int, RankingFloors)}, but truncates rankings to fit {@code
   * maxBytes}. The floors of the rankings reflect the truncation.
   */
  public PublishedRankings publish(long nowMillis, int k, RankingFloors floors, long maxBytes) {
    return publisher.publish(state.namespaces.values(), nowMillis, k, floors, maxBytes);
  }

  /** Returns the events that a subscriber has not seen yet. */
  public EventPage events(EventQuery query) {
    return EventScales.add(state.events.read(query), state.namespaces.values());
  }

  /** Increases with every event, including sampled hits. */
  public long eventCount() {
    return state.events.lastNumber() + state.events.hits().taken();
  }

  /** Sets the fraction of increments that are sampled as hits for {@link #events}. Initially 0. */
  public void sampleHits(double rate) {
    state.events.hits().rate(rate);
  }

  /**
   * Estimates the memory used by the state. Visits every page of every bucket, which takes 0.1 ms
   * for 20 MB.
   */
  public StateSize size() {
    StateSize size = new StateSize(state.sessions.bytes() + state.rejections.bytes(), 0);
    for (NamespaceCounts namespace : state.namespaces.values()) {
      size = size.plus(namespace.size());
    }
    for (NamespaceRestores.Restore restore : state.restores.all()) {
      size = size.plus(restore.counts().size());
    }
    return size;
  }

  /**
   * Returns the rows of a batch that would add a key, in ascending order.
   *
   * @param namespace the definition under which the batch will be applied
   */
  public int[] rowsOfNewKeys(NamespaceDefinition namespace, BatchColumns columns) {
    return NewKeyCheck.rows(
        state.namespaces.get(namespace.getUid()),
        namespace,
        columns,
        false,
        state.history.isEnabled());
  }

  /** Like {@link #rowsOfNewKeys}, but also returns the rows that would add a label set. */
  public int[] rowsOfNewCounters(NamespaceDefinition namespace, BatchColumns columns) {
    return NewKeyCheck.rows(
        state.namespaces.get(namespace.getUid()),
        namespace,
        columns,
        true,
        state.history.isEnabled());
  }

  /**
   * Returns an entry that expires event ids while no increments are accepted, or null if there are
   * no event ids. Freeing all expired ids may take several entries.
   */
  public @Nullable JournalEntry clockEntry(long nowMillis) {
    return ClockEntries.entry(
        state.namespaces.values(), Math.max(nowMillis, state.journalTimeMillis));
  }

  /** The number of distinct keys, summed over all namespaces. */
  public long keys() {
    long keys = 0;
    for (NamespaceCounts namespace : state.namespaces.values()) {
      keys += namespace.keys().keyCount();
    }
    return keys;
  }

  /** How many increments were ever applied. */
  public long increments() {
    return state.increments;
  }

  /** The newest acceptance time in the journal, in epoch milliseconds. */
  public long journalTimeMillis() {
    return state.journalTimeMillis;
  }
}
