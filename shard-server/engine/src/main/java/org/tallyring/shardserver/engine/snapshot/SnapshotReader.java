package org.tallyring.shardserver.engine.snapshot;

import static org.tallyring.shardserver.engine.label.SnapshotChecks.require;
import static org.tallyring.shardserver.engine.label.SnapshotChecks.requireEqual;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotEventIds;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotLayers;
import org.tallyring.proto.internal.v1.SnapshotNamespace;
import org.tallyring.proto.internal.v1.SnapshotPages;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.PrunedLayer;
import org.tallyring.shardserver.engine.layer.StoredLayer;
import org.tallyring.shardserver.engine.range.DirectoryEntry;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.NamespaceRestores;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Blob;
import org.tallyring.shardserver.history.BlobTable;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.WindowLevel;

/**
 * Reads and validates the output of {@link SnapshotWriter}. A corrupt snapshot must fail here,
 * while recovery can still fall back to the previous one, instead of producing wrong counts later.
 */
public final class SnapshotReader {

  private final EngineState state;
  private final BlobPieces nextBlobs;
  private boolean headRead;
  private @Nullable NamespaceCounts namespace;

  /** Resolves the references of the current namespace. */
  private BlobTable files;

  private ByteString partialPages = ByteString.EMPTY;

  /**
   * In storage format 5, collects the bytes of the current namespace for its record while they are
   * few.
   */
  private @Nullable ChunkWriter packed;

  private SnapshotReader(EngineState state) {
    this.state = state;
    this.nextBlobs = new BlobPieces(state.history);
    this.files = new BlobTable(state.history.files(), List.of());
  }

  /**
   * Restores the state in a snapshot.
   *
   * @throws IllegalArgumentException if it is malformed, or belongs to another range or layout
   */
  public static EngineState read(int rangeId, List<byte[]> chunks, HistoryFiles files) {
    SnapshotReader reader =
        new SnapshotReader(new EngineState(rangeId, files, new NamespaceCodec()));
    reader.state.namespaces.readSnapshot(() -> chunks.forEach(reader::readChunk));
    require(reader.headRead, "the snapshot has no header");
    return reader.state;
  }

  /** Restores a namespace from its record, without adding it to the state. */
  static NamespaceCounts load(EngineState state, PackedPieces packed, List<Blob> blobs) {
    SnapshotReader reader = new SnapshotReader(state);
    reader.headRead = true;
    blobs.forEach(reader.files::add);
    packed.accept(piece -> {
      if (piece.hasNamespace()) {
        reader.namespace = reader.readNamespace(piece.getNamespace());
      } else if (piece.hasEvents()) {
        EventPieces.readFired(piece.getEvents(), uid -> reader.currentNamespace());
      } else {
        reader.read(piece);
      }
    });
    return reader.currentNamespace();
  }

  /** Whether two snapshots are byte-identical, as those of equal states and chunk sizes are. */
  public static boolean isSame(List<byte[]> one, List<byte[]> other) {
    return Arrays.deepEquals(one.toArray(), other.toArray());
  }

  private void readChunk(byte[] chunk) {
    for (int from = 0; from < chunk.length; ) {
      SnapshotPiece[] next = new SnapshotPiece[1];
      int to = SnapshotPieces.read(chunk, from, 1, piece -> next[0] = piece);
      if (packed != null && (next[0].hasNamespace() || next[0].hasEvents())) {
        packed.end();
        packed = null;
      } else if (packed != null && !packed.tryCopy(chunk, from, to)) {
        packed = null;
      }
      read(next[0]);
      from = to;
    }
  }

  private void read(SnapshotPiece piece) {
    require(headRead != piece.hasHead(), "the snapshot's header is misplaced or duplicated");
    switch (piece.getContentCase()) {
      case HEAD -> readHead(piece.getHead());
      case SESSIONS -> SessionPieces.read(state, piece.getSessions());
      case REQUEST_RUNS -> state.sessions.restore(state.history.files(), piece.getRequestRuns());
      case RESULTS ->
          state.sessions.retain(
              piece.getResults().getSessionId(),
              piece.getResults().getSequence(),
              piece.getResults().getResults());
      case REJECTION -> state.rejections.add(piece.getRejection());
      case NAMESPACE -> addNamespace(piece);
      case BLOB -> nextBlobs.read(piece.getBlob());
      case DIRECTORY_ENTRY ->
          addEntry(DirectoryPieces.read(piece.getDirectoryEntry(), nextBlobs.take()));
      case PAGES -> readPages(currentNamespace(), piece.getPages());
      case KEYS -> KeyPieces.read(currentNamespace(), piece.getKeys(), state.ttlStartMillis());
      case METRIC_DELETIONS -> KeyPieces.read(currentNamespace(), piece.getMetricDeletions());
      case ATTRIBUTE -> AttributePieces.read(currentNamespace(), piece.getAttribute());
      case ATTRIBUTE_VERSIONS ->
          AttributePieces.read(currentNamespace(), piece.getAttributeVersions());
      case EVENT_IDS -> readEventIds(currentNamespace(), piece.getEventIds());
      case SOURCES ->
          piece.getSources().getPositionsList().forEach(currentNamespace().sources()::restore);
      case BUCKET -> readBucket(currentNamespace(), piece.getBucket());
      case STRATEGY ->
          StrategyReader.read(
              currentNamespace(),
              metric(currentNamespace(), piece.getStrategy().getMetricIndex()),
              piece.getStrategy());
      case LABEL_SETS -> LabelPieces.readSets(currentNamespace(), piece.getLabelSets());
      case LABELLED_BUCKET -> LabelPieces.readBucket(currentNamespace(), piece.getLabelledBucket());
      case LABELLED_CELLS -> LabelPieces.readCells(currentNamespace(), piece.getLabelledCells());
      case LABEL_DICTIONARY ->
          LabelPieces.readDictionary(currentNamespace(), piece.getLabelDictionary());
      case LAYERS -> readLayers(currentNamespace(), piece.getLayers());
      case EVENT_ID_RUN ->
          currentNamespace().eventIdsForWriting().restore(files, piece.getEventIdRun());
      case EVENTS -> EventPieces.read(state, piece.getEvents());
      case CONTENT_NOT_SET ->
          throw new IllegalArgumentException("the snapshot has a piece of an unknown type");
    }
  }

  private void readHead(SnapshotHead head) {
    if (Feature.HISTORY_FILES.isIn(head.getFormat()) && head.getFormat() <= StorageFormat.LATEST) {
      state.history.upgrade(head.getFormat());
    } else {
      requireEqual("format", head.getFormat(), SnapshotFormat.NUMBER);
    }
    requireEqual("rangeId", head.getRangeId(), state.rangeId);
    headRead = true;
    state.time.restore(head);
    state.sessions.restoreSweptAt(head.getSessionsSweptAtMillis());
    state.increments = head.getIncrements();
    state.absoluteSum = head.getAbsoluteSum();
    state.deletedNamespaceUids.addAll(head.getDeletedNamespaceUidsList());
  }

  private NamespaceCounts readNamespace(SnapshotNamespace header) {
    int metrics = header.getMetricsCount();
    requireEqual("lateCorrections", header.getLateCorrectionsCount(), metrics);
    requireEqual("lateIncrements", header.getLateIncrementsCount(), metrics);
    requireEqual("beyondRetention", header.getBeyondRetentionCount(), metrics);
    requireEqual("keptFromMillis", header.getKeptFromMillisCount(), RetentionCutoffs.LEVELS.length);
    NamespaceCounts restored =
        new NamespaceCounts(header.getUid(), header.getName(), state.history);
    restored.restore(
        header.hasDefinition() ? header.getDefinition() : null,
        header.getWatermarkMillis(),
        header.getUnconfirmedMillis());
    restored.deletedKeys().restoreCount(header.getDeletions());
    if (header.hasPurgedDeletions()) {
      restored.files().setPurgedDeletions(header.getPurgedDeletions());
    }
    restored.restoreValueOrder(header.getNextValueOrder());
    for (int i = 0; i < RetentionCutoffs.LEVELS.length; i++) {
      restored.retention().edges().restore(RetentionCutoffs.LEVELS[i], header.getKeptFromMillis(i));
    }
    for (int i = 0; i < metrics; i++) {
      restored
          .metricTable()
          .forWriting(header.getMetrics(i))
          .restore(
              header.getLateCorrections(i),
              header.getLateIncrements(i),
              header.getBeyondRetention(i));
    }
    requireEqual("distinct metrics", restored.metrics().size(), metrics);
    return restored;
  }

  private void addNamespace(SnapshotPiece piece) {
    SnapshotNamespace header = piece.getNamespace();
    namespace = readNamespace(header);
    files = new BlobTable(state.history.files(), nextBlobs.take());
    if (header.hasRestore()) {
      state.restores.restore(new NamespaceRestores.Restore(namespace, header.getRestore()));
    } else {
      require(
          state.namespaces.find(header.getUid()) == null, "the snapshot has a duplicate namespace");
      state.namespaces.put(namespace);
      if (state.history.packsRecords()) {
        packed =
            new ChunkWriter(
                SnapshotWriter.MAX_PIECE_BYTES,
                bytes -> state.namespaces.evictor().evictAs(currentNamespace(), bytes));
        packed.write(NamespaceCodec.withoutDefinition(piece));
      }
    }
  }

  private void addEntry(DirectoryEntry entry) {
    require(state.namespaces.find(entry.uid()) == null, "the snapshot has a duplicate namespace");
    namespace = null;
    state.namespaces.restore(entry);
  }

  private void readPages(NamespaceCounts namespace, SnapshotPages piece) {
    partialPages = partialPages.concat(piece.getData());
    if (!piece.getContinued()) {
      state.history.markCrowded();
      counts(namespace, piece.getMetricIndex(), piece.getLabelled())
          .buckets()
          .restorePages(partialPages.toByteArray(), files);
      partialPages = ByteString.EMPTY;
    }
  }

  private static MetricCounts counts(NamespaceCounts namespace, int metricIndex, boolean labelled) {
    return labelled
        ? LabelPieces.labelled(namespace, metricIndex).counts()
        : metric(namespace, metricIndex);
  }

  private static void readEventIds(NamespaceCounts namespace, SnapshotEventIds piece) {
    int count = piece.getSlotsCount();
    requireEqual("idLengths", piece.getIdLengthsCount(), count);
    requireEqual("payloads", piece.getPayloadsCount(), count);
    requireEqual("acceptedAt", piece.getAcceptedAtCount(), count);
    int expiredBefore = piece.getForgottenBefore();
    require(
        expiredBefore >= 0 && expiredBefore <= EventIdTable.MAX_TICK,
        "the snapshot has an invalid expiry time for event ids");
    EventIds table = namespace.eventIdsForWriting();
    table.restoreExpiredBefore(expiredBefore);
    require(
        piece.getShift() >= 0 && piece.getShift() <= expiredBefore,
        "the snapshot has an invalid time shift for event ids");
    table.restoreShift(piece.getShift());
    ByteBuffer ids = piece.getIds().asReadOnlyByteBuffer();
    int start = 0;
    for (int i = 0; i < count; i++) {
      int length = piece.getIdLengths(i);
      int slot = piece.getSlots(i);
      int tick = piece.getAcceptedAt(i);
      require(
          length >= 1 && length <= Math.min(EventId.MAX_LENGTH, ids.limit() - start),
          "the snapshot's event ids are truncated");
      require(isSlotOfEventId(namespace, slot), "the snapshot has event ids of an unknown key");
      require(
          tick >= expiredBefore && tick <= EventIdTable.MAX_TICK,
          "the snapshot has an event id outside the deduplication window");
      require(
          table.restore(EventId.of(ids, start, length), slot, piece.getPayloads(i), tick),
          "the snapshot has a duplicate event id");
      start += length;
    }
    requireEqual("ids", start, ids.limit());
  }

  private static void readBucket(NamespaceCounts namespace, SnapshotBucket piece) {
    int count = piece.getSlotsCount();
    requireEqual("counts", piece.getCountsCount(), count);
    MetricCounts metric = metric(namespace, piece.getMetricIndex());
    WindowLevel level = SnapshotFormat.levelOf(piece.getWindow());
    long start = piece.getStartMillis();
    NamespaceMerge.checkedStart(metric, level, start);
    MetricBuckets buckets = metric.buckets();
    if (buckets.find(level, start) == null) {
      // The previous bucket is complete, so compress it now. Otherwise a mostly compressed state
      // would need many times its memory during recovery.
      boolean sealing = true;
      while (sealing) {
        sealing = namespace.retention().seal();
      }
    }
    BucketCounts bucket = buckets.forWriting(level, start);
    if (bucket == null) {
      throw new IllegalArgumentException("the snapshot has counts older than its retention cutoff");
    }
    bucket.restoreRevision(piece.getRevision());
    int[] slots = new int[count];
    long[] counts = new long[count];
    for (int i = 0; i < count; i++) {
      slots[i] = checkedSlot(namespace, piece.getSlots(i));
      counts[i] = piece.getCounts(i);
    }
    if (!ValuePieces.add(
        metric,
        bucket,
        slots,
        piece.getCountsList(),
        piece.getTimeOffsetsMillisList(),
        piece.getOrdersList())) {
      bucket.add(slots, counts, 0, count);
    }
  }

  private void readLayers(NamespaceCounts namespace, SnapshotLayers piece) {
    MetricCounts metric = counts(namespace, piece.getMetricIndex(), piece.getLabelled());
    if (piece.hasDeleted()) {
      namespace.deletedKeys().addNames(metric.name(), piece.getDeleted());
      return;
    }
    BucketCounts bucket =
        metric.buckets().find(SnapshotFormat.levelOf(piece.getWindow()), piece.getStartMillis());
    if (bucket == null) {
      throw new IllegalArgumentException("the snapshot has layers of an unknown bucket");
    }
    Deletions deletions =
        namespace.deletedKeys().of(metric(namespace, piece.getMetricIndex()).name());
    for (LayerReference reference : piece.getLayersList()) {
      int before =
          reference.hasDeletionsBefore() ? reference.getDeletionsBefore() : deletions.count();
      require(before >= 0 && before <= deletions.count(), "the snapshot has an unknown deletion");
      Layer stored = new StoredLayer(files, reference.toBuilder().clearDeletionsBefore().build());
      require(
          bucket.summary() == null
              ? reference.getGeneration() == 0 && reference.getRule() == metric.valueRule()
              : reference.getGeneration() > 0,
          "the snapshot has layers of another strategy");
      bucket.exact().restoreLayer(PrunedLayer.of(stored, before, deletions), state.history);
    }
  }

  /** Whether an event id can be stored under a slot. */
  static boolean isSlotOfEventId(NamespaceCounts namespace, int slot) {
    return slot == EventIds.KEYLESS
        ? namespace.history().isEnabled()
        : slot >= 0 && slot < namespace.keys().size();
  }

  /** Returns {@code slot} after checking that it belongs to a key. */
  static int checkedSlot(NamespaceCounts namespace, int slot) {
    require(
        slot >= 0 && slot < namespace.keys().size(), "the snapshot has counts of an unknown key");
    return slot;
  }

  static MetricCounts metric(NamespaceCounts namespace, int index) {
    require(
        index >= 0 && index < namespace.metrics().size(),
        "the snapshot has counts of an unknown metric");
    return namespace.metrics().get(index);
  }

  private NamespaceCounts currentNamespace() {
    if (namespace == null) {
      throw new IllegalArgumentException("the snapshot has keys or counts before any namespace");
    }
    return namespace;
  }
}
