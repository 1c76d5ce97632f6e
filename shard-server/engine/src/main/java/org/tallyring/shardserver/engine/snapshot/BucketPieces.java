package org.tallyring.shardserver.engine.snapshot;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.SnapshotBucket;
import org.tallyring.proto.internal.v1.SnapshotLayers;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.proto.internal.v1.SnapshotStrategy.BucketState;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.counts.SnapshotFormat;
import org.tallyring.shardserver.engine.counts.Summary;
import org.tallyring.shardserver.engine.key.KeyStore;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.strategy.CellStrategy;

/** Serializes the frozen counts or sketches of one bucket as snapshot pieces. */
final class BucketPieces {

  private static final int COUNT_BYTES = 5 + 10;
  private static final int VALUE_BYTES = COUNT_BYTES + 2 * 10;
  private static final int REFERENCE_BYTES = 72;

  private final SnapshotBucket header;
  private final Layer head;

  /** An empty summary that encodes the cells; null for exact counts. */
  private final @Nullable Summary codec;

  private final List<Layer> layers;
  private final boolean labelled;
  private final boolean valued;
  private final @Nullable NamespaceFlush flush;
  private final int maxContentBytes;

  /**
   * Freezes a bucket.
   *
   * @param sets maps the head's slots to keys and combinations; null to write the slots unchanged
   * @param flush null to inline the contents of history files
   */
  BucketPieces(
      int metricIndex,
      BucketCounts bucket,
      @Nullable LabelSetStore sets,
      @Nullable NamespaceFlush flush,
      int maxContentBytes) {
    this.header =
        SnapshotBucket.newBuilder()
            .setMetricIndex(metricIndex)
            .setWindow(SnapshotFormat.numberOf(bucket.level()))
            .setStartMillis(bucket.startMillis())
            .setRevision(bucket.revision())
            .build();
    this.head = bucket.frozenHead(sets);
    Summary summary = bucket.summary();
    this.codec =
        summary == null ? null : flush != null ? summary.compactCodec() : summary.emptied();
    this.layers = flush == null ? bucket.exact().layers() : flush.add(bucket);
    this.labelled = sets != null;
    this.valued =
        head.rule() != ValueRule.VALUE_RULE_NONE
            || Iterables.any(layers, layer -> layer.rule() != ValueRule.VALUE_RULE_NONE);
    this.flush = flush;
    this.maxContentBytes = maxContentBytes;
  }

  /**
   * Writes counts by slot, in at least one piece, because an empty bucket can have a revision.
   *
   * @param setContent stores a group of counts in a piece
   */
  void writeBySlot(
      BiConsumer<SnapshotPiece.Builder, SnapshotBucket.Builder> setContent,
      Consumer<SnapshotPiece> pieces) {
    SnapshotBucket.Builder counts = header.toBuilder();
    Runnable emit =
        () -> {
          SnapshotPiece.Builder piece = SnapshotPiece.newBuilder();
          setContent.accept(piece, counts);
          pieces.accept(piece.build());
          counts.clearSlots().clearCounts().clearTimeOffsetsMillis().clearOrders();
        };
    int perPiece = maxContentBytes / (valued ? VALUE_BYTES : COUNT_BYTES);
    Layer.CellConsumer add =
        (slot, combination, count) -> {
          if (counts.getSlotsCount() == perPiece) {
            emit.run();
          }
          counts.addSlots(slot).addCounts(count);
        };
    List<Layer> inline = inline();
    if (inline.size() == 1 && !valued) {
      // A head is visited by ascending slot, without the copy that a cursor makes.
      head.forEach(add);
    } else {
      for (CellCursor cells = CellCursor.sumOf(inline); cells.next(); ) {
        add.accept(cells.slot(), 0, cells.count());
        if (valued) {
          counts
              .addTimeOffsetsMillis(cells.timeMillis() - header.getStartMillis())
              .addOrders(cells.order());
        }
      }
    }
    emit.run();
    writeReferences(pieces);
  }

  /** See {@link Summary#write}. */
  void writeSummary(BucketState.Builder state, Runnable emit, Consumer<SnapshotPiece> pieces) {
    Objects.requireNonNull(codec).write(CellCursor.sumOf(inline()), state, maxContentBytes, emit);
    writeReferences(pieces);
  }

  /** Writes counts by key and combination, in at least one piece. */
  void writeCells(KeyStore combinations, Consumer<SnapshotPiece> pieces) {
    LabelledCellsWriter writer =
        new LabelledCellsWriter(header, combinations::get, maxContentBytes, pieces);
    for (CellCursor cells = CellCursor.sumOf(inline()); cells.next(); ) {
      if (codec instanceof CellStrategy.Cells sketches) {
        writer.add(cells.slot(), cells.combination(), sketches.encode(cells.sketch()));
      } else if (valued) {
        writer.addValue(
            cells.slot(),
            cells.combination(),
            cells.count(),
            cells.timeMillis() - header.getStartMillis(),
            cells.order());
      } else {
        writer.add(cells.slot(), cells.combination(), cells.count());
      }
    }
    writer.end();
    writeReferences(pieces);
  }

  private List<Layer> inline() {
    List<Layer> inline = new ArrayList<>(flush == null ? layers : flush.flushed(layers));
    inline.removeIf(layer -> flush != null && layer.reference() != null);
    inline.add(head);
    return inline;
  }

  private void writeReferences(Consumer<SnapshotPiece> pieces) {
    if (flush == null || layers.isEmpty()) {
      return;
    }
    List<LayerReference> references = new ArrayList<>();
    for (Layer layer : flush.flushed(layers)) {
      LayerReference reference = layer.reference();
      if (reference != null) {
        references.add(reference);
        flush.name(reference.getFile());
      }
    }
    for (List<LayerReference> group :
        Lists.partition(references, maxContentBytes / REFERENCE_BYTES)) {
      pieces.accept(
          SnapshotPiece.newBuilder()
              .setLayers(
                  SnapshotLayers.newBuilder()
                      .setMetricIndex(header.getMetricIndex())
                      .setLabelled(labelled)
                      .setWindow(header.getWindow())
                      .setStartMillis(header.getStartMillis())
                      .addAllLayers(group))
              .build());
    }
  }
}
