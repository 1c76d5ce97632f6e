package org.tallyring.shardserver.engine.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.BatchRejected;
import org.tallyring.proto.internal.v1.EventIdRunReference;
import org.tallyring.proto.internal.v1.SnapshotEventIds;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotNamespace;
import org.tallyring.proto.internal.v1.SnapshotPages;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotRestore;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.internal.v1.SnapshotSources;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.engine.attribute.KeyAttributes;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.bucket.FrozenPage;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.bucket.PageCodec;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.deduplication.FrozenEventIds;
import org.tallyring.shardserver.engine.deduplication.SourcePositions;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.engine.state.EvictionCost;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.engine.state.NamespaceFiles;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.window.WindowLevel;

/**
 * Serializes a state as snapshot pieces in a deterministic order, so that equal states produce
 * equal bytes. Counts of 0 are omitted.
 *
 * <p>Small state is serialized immediately. Sessions, keys, event ids, counts and threshold state
 * can have millions of entries, so they are frozen, and serialized by {@link
 * CapturedSnapshot#write}.
 */
public final class SnapshotWriter {

  /** The smallest chunk size that fits every divisible piece. */
  public static final int MIN_CHUNK_BYTES = 4096;

  static final int MAX_PIECE_BYTES = 1 << 16;

  // Upper bounds of the encoded size of an empty piece, and of one element.
  private static final int PIECE_OVERHEAD_BYTES = 128;
  private static final int KEY_LENGTH_BYTES = 3;

  private static final int EVENT_ID_BYTES = EventId.MAX_LENGTH + 1 + 5 + 8 + 5;

  private final int maxContentBytes;
  private final CapturedSnapshot.Parts parts;

  /** Null if the contents of history files go into the snapshot. */
  private final @Nullable RangeCheckpoint checkpoint;

  /** True for a snapshot of the whole range, false for a portable snapshot of one namespace. */
  private final boolean wholeRange;

  private SnapshotWriter(
      int maxChunkBytes,
      CapturedSnapshot.Parts parts,
      @Nullable RangeCheckpoint checkpoint,
      boolean wholeRange) {
    this.parts = parts;
    this.checkpoint = checkpoint;
    this.wholeRange = wholeRange;
    if (maxChunkBytes < MIN_CHUNK_BYTES) {
      throw new IllegalArgumentException(
          "maxChunkBytes: " + maxChunkBytes + " (expected: at least " + MIN_CHUNK_BYTES + ")");
    }
    this.maxContentBytes = Math.min(maxChunkBytes, MAX_PIECE_BYTES) - PIECE_OVERHEAD_BYTES;
  }

  /**
   * Captures a state, including the contents of its history files, for chunks of at most {@code
   * maxChunkBytes}. The bytes do not depend on when the state was flushed.
   */
  public static CapturedSnapshot cut(EngineState state, int maxChunkBytes) {
    return cut(state, maxChunkBytes, new CapturedSnapshot.Parts(), null, held -> true);
  }

  static CapturedSnapshot cut(
      EngineState state,
      int maxChunkBytes,
      CapturedSnapshot.Parts parts,
      @Nullable RangeCheckpoint checkpoint,
      Predicate<HeldNamespace> included) {
    SnapshotWriter writer = new SnapshotWriter(maxChunkBytes, parts, checkpoint, true);
    writer.writeHead(state, state.history.format(), state.deletedNamespaceUids);
    var sessions =
        new SessionPieces(
            state,
            checkpoint == null ? state.sessions.frozen() : checkpoint.sessions(),
            writer.maxContentBytes);
    parts.later(
        checkpoint == null
            ? sessions::writeContents
            : pieces -> sessions.writeReferences(parts.files, pieces));
    for (BatchRejected rejection : state.rejections.all()) {
      writer.parts.now(SnapshotPiece.newBuilder().setRejection(rejection).build());
    }
    state.namespaces.all().stream()
        .filter(included)
        .forEach(each -> writer.writeHeld(state, each, maxChunkBytes));
    state
        .restores
        .all()
        .forEach(restore -> writer.writeNamespace(restore.counts(), restore.stored()));
    writer.writeEvents(EventPieces.cut(state, writer.maxContentBytes));
    return new CapturedSnapshot(writer.parts, maxChunkBytes);
  }

  /** Captures a range that has only one of its namespaces. */
  static CapturedSnapshot cutWithHead(
      EngineState state,
      HeldNamespace held,
      int maxChunkBytes,
      CapturedSnapshot.Parts parts,
      RangeCheckpoint checkpoint) {
    SnapshotWriter writer = new SnapshotWriter(maxChunkBytes, parts, checkpoint, true);
    int format =
        StorageFormat.ofBackup(
            Objects.requireNonNullElse(
                held.definition(), NamespaceDefinition.getDefaultInstance()));
    writer.writeHead(state, Math.min(state.history.format(), format), Set.of());
    writer.writeHeld(state, held, maxChunkBytes);
    return new CapturedSnapshot(parts, maxChunkBytes);
  }

  /** Captures one namespace for any number of ranges, without the range's header. */
  public static CapturedSnapshot cutPortable(
      EngineState state, HeldNamespace held, int maxChunkBytes) {
    SnapshotWriter writer =
        new SnapshotWriter(maxChunkBytes, new CapturedSnapshot.Parts(), null, false);
    writer.writeHeld(state, held, maxChunkBytes);
    return new CapturedSnapshot(writer.parts, maxChunkBytes);
  }

  /** Captures the record of a namespace, as one chunk. */
  static CapturedSnapshot cutRecord(NamespaceCounts namespace) {
    SnapshotWriter writer =
        new SnapshotWriter(Integer.MAX_VALUE, new CapturedSnapshot.Parts(), null, true);
    writer.writeNamespace(
        namespace,
        SnapshotNamespace.newBuilder(),
        new NamespaceFlush(namespace, new LayerFlush(), /* flushes= */ false, writer.parts));
    return new CapturedSnapshot(writer.parts, Integer.MAX_VALUE);
  }

  private void writeEvents(Consumer<Consumer<SnapshotEvents>> events) {
    parts.later(pieces ->
        events.accept(piece -> pieces.accept(SnapshotPiece.newBuilder().setEvents(piece).build())));
  }

  private void writeHead(EngineState state, int format, Set<Long> deletedUids) {
    parts.now(
        SnapshotPiece.newBuilder()
            .setHead(
                state
                    .time
                    .writeTo(SnapshotHead.newBuilder())
                    .setFormat(state.history.isEnabled() ? format : SnapshotFormat.NUMBER)
                    .setRangeId(state.rangeId)
                    .setSessionsSweptAtMillis(state.sessions.sweptAtMillis())
                    .setIncrements(state.increments)
                    .setAbsoluteSum(state.absoluteSum)
                    .addAllDeletedNamespaceUids(deletedUids))
            .build());
  }

  private void writeHeld(EngineState state, HeldNamespace held, int maxChunkBytes) {
    if (checkpoint != null
        && state.history.isPaging()
        && checkpoint.addToDirectory(held, maxContentBytes)) {
      return;
    }
    NamespaceCounts counts = held.counts();
    if (counts != null
        && (checkpoint != null
            || counts.files().pages().isEmpty()
            || counts.size().bytes() > EvictionCost.MAX_BYTES)) {
      writeNamespace(counts, null);
    } else {
      // Loaded one at a time and off the writer, because all of them may not fit in the heap.
      Supplier<NamespaceCounts> copy = state.namespaces.copy(held);
      parts.later(pieces -> {
        SnapshotWriter writer =
            new SnapshotWriter(maxChunkBytes, new CapturedSnapshot.Parts(), null, wholeRange);
        writer.writeNamespace(copy.get(), null);
        writer.parts.forEachPiece(pieces);
      });
    }
  }

  private void writeNamespace(NamespaceCounts namespace, @Nullable SnapshotRestore restore) {
    SnapshotNamespace.Builder header = SnapshotNamespace.newBuilder();
    if (namespace.definitionRevision() != NamespaceCounts.UNDEFINED) {
      header.setDefinition(namespace.definition());
    }
    if (restore != null) {
      header.setRestore(restore);
    }
    writeNamespace(
        namespace, header, checkpoint == null ? null : checkpoint.add(namespace, maxContentBytes));
  }

  /** Without a flush, it writes the contents of files and pages instead of references. */
  private void writeNamespace(
      NamespaceCounts namespace, SnapshotNamespace.Builder header, @Nullable NamespaceFlush flush) {
    header
        .setUid(namespace.uid())
        .setName(namespace.name())
        .setWatermarkMillis(namespace.retention().watermarkMillis())
        .setUnconfirmedMillis(
            namespace.retention().watermarkMillis() - namespace.retention().expiryMillis())
        .setNextValueOrder(namespace.nextValueOrder());

    if (wholeRange && namespace.history().has(Feature.METRIC_KEY_DELETIONS)) {
      header.setDeletions(namespace.deletedKeys().count());
    }

    for (WindowLevel level : RetentionCutoffs.LEVELS) {
      header.addKeptFromMillis(namespace.retention().edges().of(level));
    }
    for (MetricCounts metric : namespace.metrics()) {
      header
          .addMetrics(metric.name())
          .addLateCorrections(metric.revisions().lateCorrections())
          .addLateIncrements(metric.writer().lateIncrements())
          .addBeyondRetention(metric.writer().beyondRetention());
    }
    parts.later(pieces -> {
      if (flush != null && flush.purgedDeletions() != NamespaceFiles.NEVER_PURGED) {
        header.setPurgedDeletions(flush.purgedDeletions());
      }
      pieces.accept(SnapshotPiece.newBuilder().setNamespace(header).build());
    });
    writeSources(namespace.sources().stored());
    KeyPieces keys = new KeyPieces(namespace, !wholeRange);
    parts.later(pieces -> keys.write(maxContentBytes, pieces));
    KeyAttributes attributes = namespace.attributes();
    if (attributes != null) {
      KeyAttributes.Frozen frozen = attributes.frozen();
      int slots = namespace.keys().size();
      parts.later(pieces -> AttributePieces.write(frozen, slots, maxContentBytes, pieces));
    }
    EventIds eventIds = namespace.eventIds();
    if (eventIds != null) {
      FrozenEventIds frozenIds =
          flush == null ? eventIds.frozen() : Objects.requireNonNull(flush.eventIds());
      parts.later(pieces -> writeEventIds(frozenIds, keys, flush, pieces));
    }
    for (int i = 0; i < namespace.metrics().size(); i++) {
      MetricCounts metric = namespace.metrics().get(i);
      new StrategyWriter(i, maxContentBytes, parts).writeMetric(metric);
      if (flush != null) {
        flush.addDeletedNames(i, namespace.deletedKeys().namesOf(metric.name()), maxContentBytes);
      }
      int index = i;
      writeBuckets(
          metric.buckets(),
          null,
          flush,
          (bucket, sets, out) ->
              new StrategyWriter(index, maxContentBytes, out).writeBucket(bucket, flush));
    }
    for (int i = 0; i < namespace.metrics().size(); i++) {
      LabelledCounts labelled = namespace.labelled(namespace.metrics().get(i).name());
      if (labelled != null) {
        writeLabelled(i, labelled, namespace.history().isEnabled(), header.hasRestore(), flush);
        writePages(i, true, flush == null ? null : labelled.counts().buckets().pages());
      }
      writePages(i, false, flush == null ? null : namespace.metrics().get(i).buckets().pages());
    }
    if (wholeRange && namespace.definition().getRulesCount() > 0) {
      writeEvents(EventPieces.cutFired(namespace, maxContentBytes));
    }
  }

  private interface BucketWriter {
    void write(BucketCounts bucket, @Nullable LabelSetStore sets, CapturedSnapshot.Parts out);
  }

  /** Without a flush, includes the buckets in pages, which are decoded as they are written. */
  private void writeBuckets(
      MetricBuckets buckets,
      @Nullable LabelSetStore sets,
      @Nullable NamespaceFlush flush,
      BucketWriter writer) {
    Consumer<BucketCounts> onHeap = bucket -> writer.write(bucket, sets, parts);
    if (flush != null) {
      buckets.unpaged().forEach(onHeap);
      return;
    }
    PageCodec codec = buckets.detachedCodec();
    buckets
        .list()
        .forEach(onHeap, page -> parts.later(pieces -> writePage(page, codec, writer, pieces)));
  }

  private static void writePage(
      FrozenPage page, PageCodec codec, BucketWriter writer, Consumer<SnapshotPiece> pieces) {
    page.forEach(
        codec,
        bucket -> {
          CapturedSnapshot.Parts out = new CapturedSnapshot.Parts();
          writer.write(bucket, codec.sets(), out);
          out.forEachPiece(pieces);
        });
  }

  private void writePages(int metricIndex, boolean labelled, @Nullable BucketPages pages) {
    byte[] bytes = pages == null ? new byte[0] : pages.serialize();
    for (int start = 0; start < bytes.length; start += maxContentBytes) {
      int length = Math.min(maxContentBytes, bytes.length - start);
      parts.now(
          SnapshotPiece.newBuilder()
              .setPages(
                  SnapshotPages.newBuilder()
                      .setMetricIndex(metricIndex)
                      .setLabelled(labelled)
                      .setData(UnsafeByteOperations.unsafeWrap(bytes, start, length))
                      .setContinued(start + length < bytes.length))
              .build());
    }
  }

  private void writeLabelled(
      int metricIndex,
      LabelledCounts labelled,
      boolean withHistory,
      boolean restoring,
      @Nullable NamespaceFlush flush) {
    LabelSets.Frozen sets = labelled.sets().frozen();
    if ((withHistory || labelled.counts().cellStrategy() != null) && wholeRange) {
      parts.later(LabelPieces.dictionary(metricIndex, sets, labelled, maxContentBytes));
    }
    boolean bySet =
        labelled.counts().cellStrategy() == null
            && (!withHistory || (restoring && labelled.sets().isPositional()));
    if (bySet) {
      parts.later(pieces -> LabelPieces.writeSets(metricIndex, sets, maxContentBytes, pieces));
    }
    writeBuckets(
        labelled.counts().buckets(),
        bySet ? null : sets.store(),
        flush,
        (bucket, store, out) -> {
          BucketPieces counts =
              new BucketPieces(metricIndex, bucket, store, flush, maxContentBytes);
          out.later(
              store == null
                  ? pieces -> counts.writeBySlot(SnapshotPiece.Builder::setLabelledBucket, pieces)
                  : pieces -> counts.writeCells(sets.combinations(), pieces));
        });
  }

  private void writeSources(List<SnapshotSourcePosition> positions) {
    SnapshotSources.Builder piece = SnapshotSources.newBuilder();
    int contentBytes = 0;
    for (SnapshotSourcePosition position :
        wholeRange ? positions : SourcePositions.forRestore(positions, /* completesUndo= */ true)) {
      int needed = position.getSerializedSize() + KEY_LENGTH_BYTES + 1;
      if (contentBytes + needed > maxContentBytes && contentBytes > 0) {
        parts.now(SnapshotPiece.newBuilder().setSources(piece).build());
        piece.clear();
        contentBytes = 0;
      }
      piece.addPositions(position);
      contentBytes += needed;
    }
    if (contentBytes > 0) {
      parts.now(SnapshotPiece.newBuilder().setSources(piece).build());
    }
  }

  /** A restore merges the ids of several ranges, so they need the same time scale. */
  private int removedShift(FrozenEventIds table) {
    return wholeRange ? 0 : table.shift();
  }

  /** Writes at least one piece, because the expiry tick is part of the state. */
  private void writeEventIds(
      FrozenEventIds table,
      KeyPieces keys,
      @Nullable NamespaceFlush flush,
      Consumer<SnapshotPiece> pieces) {
    if (flush != null) {
      for (EventIdRunReference run : table.references()) {
        flush.name(run.getFile());
        pieces.accept(SnapshotPiece.newBuilder().setEventIdRun(run).build());
      }
    }
    ByteString.Output ids = ByteString.newOutput();
    SnapshotEventIds.Builder piece = SnapshotEventIds.newBuilder();
    table.forEach(
        flush == null,
        (id, slot, payload, tick) -> {
          if ((piece.getSlotsCount() + 1) * EVENT_ID_BYTES > maxContentBytes) {
            writeEventIds(table, piece, ids, pieces);
          }
          byte[] tombstone = keys.omittedTombstone(slot);
          ByteString bytes = (tombstone == null ? id : EventIds.keyless(id, tombstone)).bytes();
          ids.write(bytes.toByteArray(), 0, bytes.size());
          piece
              .addIdLengths(bytes.size())
              .addSlots(tombstone == null ? slot : EventIds.KEYLESS)
              .addPayloads(payload)
              .addAcceptedAt(tick - removedShift(table));
        });
    writeEventIds(table, piece, ids, pieces);
  }

  private void writeEventIds(
      FrozenEventIds table,
      SnapshotEventIds.Builder piece,
      ByteString.Output ids,
      Consumer<SnapshotPiece> pieces) {
    piece
        .setForgottenBefore(table.expiredBefore() - removedShift(table))
        .setShift(table.shift() - removedShift(table))
        .setIds(ids.toByteString());
    pieces.accept(SnapshotPiece.newBuilder().setEventIds(piece).build());
    piece.clear();
    ids.reset();
  }
}
