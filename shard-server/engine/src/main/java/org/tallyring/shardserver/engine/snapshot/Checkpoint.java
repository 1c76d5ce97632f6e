package org.tallyring.shardserver.engine.snapshot;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.DeletedNames;
import org.tallyring.proto.internal.v1.SnapshotLayers;
import org.tallyring.proto.internal.v1.SnapshotPiece;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.deduplication.FrozenEventIds;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.engine.layer.LayerFlush;
import org.tallyring.shardserver.engine.state.DeletedKeys;
import org.tallyring.shardserver.engine.state.EngineState;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.HistoryFileWriter;
import org.tallyring.shardserver.history.HistoryFiles;
import org.tallyring.shardserver.history.StorageFormat;
import org.tallyring.topology.name.KeyRules;

/**
 * A snapshot that names history files instead of holding their contents.
 *
 * <p>The range's writer creates it. Another thread writes {@link #cut}, which first writes all
 * frozen heads to new files. The writer then calls {@link #install}. If writing fails, the frozen
 * heads stay on the heap and the next checkpoint writes them.
 */
public final class Checkpoint {

  private final EngineState state;
  private final LayerFlush layers = new LayerFlush();
  private final List<FrozenEventIds> eventIds = new ArrayList<>();

  private final CapturedSnapshot.Parts parts = new CapturedSnapshot.Parts();
  private final CapturedSnapshot cut;

  /** The number of each namespace's deletions that the flush applies; empty without a flush. */
  private final Map<DeletedKeys, Integer> applied = new HashMap<>();

  /**
   * Cuts a state.
   *
   * @param newFile null to write no file, and to put frozen heads into the snapshot itself
   */
  public Checkpoint(
      EngineState state, int maxChunkBytes, @Nullable Supplier<HistoryFileWriter> newFile) {
    this.state = state;
    if (newFile != null) {
      state
          .buckets()
          .forEach(buckets -> buckets.sorted().forEach(bucket -> bucket.exact().unshareLayers()));
      state.unpacked().forEach(each -> applied.put(each.deletedKeys(), each.deletedKeys().count()));
      HistoryFiles stored = state.history.files();
      parts.later(
          pieces -> {
            layers.write(stored, newFile);
            eventIds.forEach(ids -> ids.flush(stored, newFile));
          });
    }
    cut = SnapshotWriter.cut(state, maxChunkBytes, parts, this);
  }

  /** Cuts one namespace of a state, and writes no file. */
  public Checkpoint(
      EngineState state, NamespaceCounts namespace, int maxChunkBytes, boolean withHead) {
    this.state = state;
    cut = SnapshotWriter.cut(state, namespace, maxChunkBytes, parts, this, withHead);
  }

  boolean writesCompactSketches() {
    return state.history.isAtLeast(StorageFormat.V5);
  }

  /** See {@link LayerFlush#purge}. To be called before the snapshot is written. */
  public void purge() {
    layers.purge();
  }

  /** See {@link LayerFlush#skippedFiles}. Known after the snapshot was written. */
  public boolean skippedFiles() {
    return layers.skippedFiles();
  }

  /** The snapshot, to be written once. */
  public CapturedSnapshot cut() {
    return cut;
  }

  /** The files that the snapshot names. Known after it was written. */
  public Set<Long> files() {
    return cut.files();
  }

  /** Replaces the frozen heads with the files that were written, which frees their heap. */
  public void install() {
    state.namespaces.invalidateLarge();
    state.buckets().forEach(buckets -> buckets.install(layers));
    eventIds.forEach(FrozenEventIds::install);
    if (!skippedFiles()) {
      applied.forEach(DeletedKeys::dropNames);
    }
  }

  /** Writes the keys that a metric's layers still hide. An erasure requires omitting all others. */
  void addDeletedNames(int metricIndex, List<DeletedNames> names, int maxContentBytes) {
    int perPiece = maxContentBytes / (KeyRules.MAX_LENGTH + 3);
    parts.later(
        pieces -> {
          if (!applied.isEmpty() && !skippedFiles()) {
            return;
          }
          for (DeletedNames deleted : names) {
            SnapshotPiece.Builder piece = SnapshotPiece.newBuilder();
            SnapshotLayers.Builder content = piece.getLayersBuilder().setMetricIndex(metricIndex);
            content.setDeleted(deleted.toBuilder().clearKeys());
            pieces.accept(piece.build());
            for (List<ByteString> keys : Lists.partition(deleted.getKeysList(), perPiece)) {
              content.setDeleted(
                  DeletedNames.newBuilder().setNumber(deleted.getNumber()).addAllKeys(keys));
              pieces.accept(piece.build());
            }
          }
        });
  }

  void add(BucketCounts bucket) {
    layers.add(bucket.level(), bucket.exact().layers());
  }

  void add(FrozenEventIds ids) {
    eventIds.add(ids);
  }

  List<Layer> flushed(List<Layer> before) {
    return layers.apply(before);
  }

  void name(long file) {
    parts.files.add(file);
  }
}
