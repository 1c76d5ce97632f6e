package org.tallyring.shardserver.engine.snapshot;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotEventIds;
import org.tallyring.proto.internal.v1.SnapshotEvents;
import org.tallyring.proto.internal.v1.SnapshotHead;
import org.tallyring.proto.internal.v1.SnapshotKeys;
import org.tallyring.proto.internal.v1.SnapshotNamespace;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotRestore;
import org.tallyring.proto.internal.v1.SnapshotSessions;
import org.tallyring.proto.internal.v1.SnapshotSourcePosition;
import org.tallyring.proto.internal.v1.SnapshotSources;
import org.tallyring.shardserver.engine.batch.BatchValidator;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.ExactCounts;
import org.tallyring.shardserver.engine.counts.RetentionCutoffs;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.SessionTable;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.LabelSets;
import org.tallyring.shardserver.engine.state.LabelledCounts;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.name.KeyRules;
import org.tallyring.topology.window.WindowLevel;

/**
 * Cuts a state into the pieces of a snapshot, in an order that depends on the state alone, so that
 * equal states give equal bytes. Counts of 0 are left out.
 *
 * <p>What is small becomes pieces at once. Sessions, keys, event ids, counts and what rules have
 * told, which may be millions, are frozen and become pieces when the cut is written.
 */
public final class SnapshotWriter {

  /** The smallest chunk that every piece that can be divided fits in. */
  public static final int MIN_CHUNK_BYTES = 4096;

  private static final int MAX_PIECE_BYTES = 1 << 16;

  // Bounds of what protobuf makes of one element, and of a piece without its elements.
  private static final int PIECE_OVERHEAD_BYTES = 128;
  private static final int SESSION_BYTES = BatchValidator.SESSION_ID_BYTES + 10 + 10;
  private static final int KEY_LENGTH_BYTES = 3;
  private static final int COUNT_BYTES = 5 + 10;
  private static final int EVENT_ID_BYTES = EventId.MAX_LENGTH + 1 + 5 + 8 + 5;

  private final int maxContentBytes;
  private final SnapshotCut.Parts parts = new SnapshotCut.Parts();

  private SnapshotWriter(int maxChunkBytes) {
    if (maxChunkBytes < MIN_CHUNK_BYTES) {
      throw new IllegalArgumentException(
          "maxChunkBytes: " + maxChunkBytes + " (expected: at least " + MIN_CHUNK_BYTES + ")");
    }
    this.maxContentBytes = Math.min(maxChunkBytes, MAX_PIECE_BYTES) - PIECE_OVERHEAD_BYTES;
  }

  /** Cuts a state, to be written in chunks of at most {@code maxChunkBytes}. */
  public static SnapshotCut cut(EngineState state, int maxChunkBytes) {
    SnapshotWriter writer = new SnapshotWriter(maxChunkBytes);
    writer.writeHead(state);
    SessionTable sessions = state.sessions.frozen();
    writer.parts.later(pieces -> writer.writeSessions(sessions, pieces));
    state.namespaces.values().forEach(each -> writer.writeNamespace(each, null));
    state
        .restores
        .all()
        .forEach(restore -> writer.writeNamespace(restore.counts(), restore.stored()));
    Consumer<Consumer<SnapshotEvents>> events = EventPieces.cut(state, writer.maxContentBytes);
    writer.parts.later(
        pieces ->
            events.accept(
                piece -> pieces.accept(SnapshotPiece.newBuilder().setEvents(piece).build())));
    return new SnapshotCut(writer.parts, maxChunkBytes);
  }

  /** Cuts what belongs to one namespace alone; without a head, which is the range's. */
  public static SnapshotCut cut(NamespaceCounts namespace, int maxChunkBytes) {
    SnapshotWriter writer = new SnapshotWriter(maxChunkBytes);
    writer.writeNamespace(namespace, null);
    return new SnapshotCut(writer.parts, maxChunkBytes);
  }

  private void writeHead(EngineState state) {
    parts.now(
        SnapshotPiece.newBuilder()
            .setHead(
                SnapshotHead.newBuilder()
                    .setFormat(SnapshotFormat.NUMBER)
                    .setRangeId(state.rangeId)
                    .setJournalTimeMillis(state.journalTimeMillis)
                    .setSessionsSweptAtMillis(state.sessions.sweptAtMillis())
                    .setIncrements(state.increments)
                    .setAbsoluteSum(state.absoluteSum)
                    .addAllDeletedNamespaceUids(state.deletedNamespaceUids))
            .build());
  }

  private void writeSessions(SessionTable sessions, Consumer<SnapshotPiece> pieces) {
    ByteString.Output ids = ByteString.newOutput();
    SnapshotSessions.Builder piece = SnapshotSessions.newBuilder();
    sessions.forEach(
        (id, sequence, appliedAtMillis) -> {
          if ((piece.getSequencesCount() + 1) * SESSION_BYTES > maxContentBytes) {
            writeSessions(piece, ids, pieces);
          }
          ids.write(id.toByteArray(), 0, id.size());
          piece.addSequences(sequence).addAppliedAtMillis(appliedAtMillis);
        });
    if (piece.getSequencesCount() > 0) {
      writeSessions(piece, ids, pieces);
    }
  }

  private void writeSessions(
      SnapshotSessions.Builder piece, ByteString.Output ids, Consumer<SnapshotPiece> pieces) {
    pieces.accept(
        SnapshotPiece.newBuilder().setSessions(piece.setSessionIds(ids.toByteString())).build());
    piece.clear();
    ids.reset();
  }

  private void writeNamespace(NamespaceCounts namespace, @Nullable SnapshotRestore restore) {
    SnapshotNamespace.Builder begin =
        SnapshotNamespace.newBuilder()
            .setUid(namespace.uid())
            .setName(namespace.name())
            .setWatermarkMillis(namespace.watermarkMillis());
    if (namespace.definitionRevision() != NamespaceCounts.UNDEFINED) {
      begin.setDefinition(namespace.definition());
    }
    if (restore != null) {
      begin.setRestore(restore);
    }
    for (WindowLevel level : RetentionCutoffs.LEVELS) {
      begin.addKeptFromMillis(namespace.edges().of(level));
    }
    for (MetricCounts metric : namespace.metrics()) {
      begin
          .addMetrics(metric.name())
          .addLateCorrections(metric.lateCorrections())
          .addLateIncrements(metric.lateIncrements())
          .addBeyondRetention(metric.beyondRetention());
    }
    parts.now(SnapshotPiece.newBuilder().setNamespace(begin).build());
    writeSources(namespace.sources().stored());
    KeyStore keys = namespace.keys().frozenKeys();
    int keyCount = namespace.keys().size();
    parts.later(pieces -> writeKeys(keys, keyCount, pieces));
    EventIdTable eventIds = namespace.eventIds();
    if (eventIds != null) {
      EventIdTable frozenIds = eventIds.frozen();
      parts.later(pieces -> writeEventIds(frozenIds, pieces));
    }
    for (int i = 0; i < namespace.metrics().size(); i++) {
      MetricCounts metric = namespace.metrics().get(i);
      StrategyWriter strategy = new StrategyWriter(i, maxContentBytes, parts);
      strategy.writeMetric(metric);
      for (BucketCounts bucket : metric.buckets().sorted()) {
        if (strategy.writeBucket(bucket)) {
          parts.later(countsOf(i, bucket, SnapshotPiece.Builder::setBucket));
        }
      }
    }
    for (int i = 0; i < namespace.metrics().size(); i++) {
      LabelledCounts labelled = namespace.labelled(namespace.metrics().get(i).name());
      if (labelled != null) {
        writeLabelled(i, labelled);
      }
    }
  }

  private void writeLabelled(int metricIndex, LabelledCounts labelled) {
    LabelSets.Frozen sets = labelled.sets().frozen();
    parts.later(pieces -> LabelPieces.writeSets(metricIndex, sets, maxContentBytes, pieces));
    for (BucketCounts bucket : labelled.counts().buckets().sorted()) {
      parts.later(countsOf(metricIndex, bucket, SnapshotPiece.Builder::setLabelledBucket));
    }
  }

  private void writeSources(List<SnapshotSourcePosition> positions) {
    SnapshotSources.Builder piece = SnapshotSources.newBuilder();
    int contentBytes = 0;
    for (SnapshotSourcePosition position : positions) {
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

  private void writeKeys(KeyStore keys, int keyCount, Consumer<SnapshotPiece> pieces) {
    ByteString.Output bytes = ByteString.newOutput();
    SnapshotKeys.Builder piece = SnapshotKeys.newBuilder();
    byte[] key = new byte[KeyRules.MAX_LENGTH];
    int contentBytes = 0;
    for (int slot = 0; slot < keyCount; slot++) {
      int length = keys.copy(slot, key, 0);
      int needed = length + KEY_LENGTH_BYTES;
      if (contentBytes + needed > maxContentBytes && contentBytes > 0) {
        writeKeys(piece, bytes, pieces);
        contentBytes = 0;
      }
      bytes.write(key, 0, length);
      piece.addKeyLengths(length);
      contentBytes += needed;
    }
    if (contentBytes > 0) {
      writeKeys(piece, bytes, pieces);
    }
  }

  private void writeKeys(
      SnapshotKeys.Builder piece, ByteString.Output bytes, Consumer<SnapshotPiece> pieces) {
    pieces.accept(SnapshotPiece.newBuilder().setKeys(piece.setKeys(bytes.toByteString())).build());
    piece.clear();
    bytes.reset();
  }

  /** Writes at least one piece, since what is forgotten is part of the state. */
  private void writeEventIds(EventIdTable table, Consumer<SnapshotPiece> pieces) {
    ByteString.Output ids = ByteString.newOutput();
    SnapshotEventIds.Builder piece = SnapshotEventIds.newBuilder();
    table.forEach(
        (id, slot, payload, tick) -> {
          if ((piece.getSlotsCount() + 1) * EVENT_ID_BYTES > maxContentBytes) {
            writeEventIds(table, piece, ids, pieces);
          }
          ByteString bytes = id.bytes();
          ids.write(bytes.toByteArray(), 0, bytes.size());
          piece.addIdLengths(bytes.size()).addSlots(slot).addPayloads(payload).addAcceptedAt(tick);
        });
    writeEventIds(table, piece, ids, pieces);
  }

  private void writeEventIds(
      EventIdTable table,
      SnapshotEventIds.Builder piece,
      ByteString.Output ids,
      Consumer<SnapshotPiece> pieces) {
    piece.setForgottenBefore(table.forgottenBefore()).setIds(ids.toByteString());
    pieces.accept(SnapshotPiece.newBuilder().setEventIds(piece).build());
    piece.clear();
    ids.reset();
  }

  /**
   * Freezes the counts of a bucket, to be written.
   *
   * @param as makes a piece of some of them
   */
  private Consumer<Consumer<SnapshotPiece>> countsOf(
      int metricIndex,
      BucketCounts bucket,
      BiConsumer<SnapshotPiece.Builder, SnapshotBucket.Builder> as) {
    SnapshotBucket.Builder piece =
        SnapshotBucket.newBuilder()
            .setMetricIndex(metricIndex)
            .setWindow(SnapshotFormat.numberOf(bucket.level()))
            .setStartMillis(bucket.startMillis())
            .setRevision(bucket.revision());
    ExactCounts counts = bucket.frozenCounts();
    return pieces ->
        writeCounts(
            piece,
            counts,
            written -> {
              SnapshotPiece.Builder whole = SnapshotPiece.newBuilder();
              as.accept(whole, written);
              pieces.accept(whole.build());
            });
  }

  /** Writes at least one piece, since an empty bucket can have a revision. */
  private void writeCounts(
      SnapshotBucket.Builder piece, ExactCounts counts, Consumer<SnapshotBucket.Builder> pieces) {
    int perPiece = maxContentBytes / COUNT_BYTES;
    counts.forEachRising(
        (slot, count) -> {
          if (piece.getSlotsCount() == perPiece) {
            pieces.accept(piece);
            piece.clearSlots().clearCounts();
          }
          piece.addSlots(slot).addCounts(count);
        });
    pieces.accept(piece);
  }
}
