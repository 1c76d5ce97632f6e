package org.tallyring.shardserver.engine.state;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.bucket.BucketTotals;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.layer.Layer;
import org.tallyring.shardserver.history.Blob;

/**
 * The references of a loaded namespace to history files and blobs, and the state of their flushes.
 */
public final class NamespaceFiles {

  /** The {@link #purgedDeletions} of layers that may share their files with other namespaces. */
  public static final int NEVER_PURGED = -1;

  private final NamespaceCounts namespace;
  private int purgedDeletions = NEVER_PURGED;
  private boolean flushing;

  NamespaceFiles(NamespaceCounts namespace) {
    this.namespace = namespace;
  }

  /** The number of the last deletion that has left no trace in the files of the layers. */
  public int purgedDeletions() {
    return purgedDeletions;
  }

  public void setPurgedDeletions(int deletions) {
    purgedDeletions = deletions;
  }

  /**
   * Whether a checkpoint is about to replace references, so that a record would have stale ones.
   */
  public boolean isFlushing() {
    return flushing;
  }

  public void setFlushing(boolean inProgress) {
    flushing = inProgress;
  }

  public List<Layer> layers() {
    List<Layer> layers = new ArrayList<>();
    namespace.buckets().forEach(buckets -> layers.addAll(buckets.flushing().layers()));
    return layers;
  }

  public List<BucketPages> pages() {
    List<BucketPages> all = new ArrayList<>();
    for (MetricBuckets buckets : namespace.buckets()) {
      BucketPages pages = buckets.pages();
      if (pages != null) {
        all.add(pages);
      }
    }
    return all;
  }

  public List<Blob> archives() {
    return pages().stream().map(BucketPages::archive).filter(Objects::nonNull).toList();
  }

  /** The archives, and the blobs of layers and event ids. */
  public List<Blob> blobs() {
    EventIds ids = namespace.eventIds();
    return blobs(archives(), layers(), ids == null ? List.of() : ids.blobs());
  }

  /** Lists each blob once. */
  public static List<Blob> blobs(List<Blob> archives, List<Layer> layers, List<Blob> runs) {
    Set<Blob> blobs = new LinkedHashSet<>(archives);
    for (Layer layer : layers) {
      Blob blob = layer.blob();
      if (blob != null) {
        blobs.add(blob);
      }
    }
    blobs.addAll(runs);
    return List.copyOf(blobs);
  }

  /** The files of layers and event ids that are not blobs. */
  public List<Long> ledgers() {
    Set<Long> files = new TreeSet<>();
    for (Layer layer : layers()) {
      LayerReference stored = layer.reference();
      if (stored != null) {
        files.add(stored.getFile());
      }
    }
    EventIds ids = namespace.eventIds();
    if (ids != null && ids.hasRuns()) {
      ids.references().forEach(run -> files.add(run.getFile()));
    }
    files.removeIf(Blob::isBlob);
    return List.copyOf(files);
  }

  /** Whether there are no layers, runs or hidden keys, which a checkpoint could change. */
  public boolean isEmpty() {
    EventIds ids = namespace.eventIds();
    return count(BucketTotals::layers) == 0 && (ids == null || !ids.hasRuns()) && !hidesNames();
  }

  /** Whether neither a flush nor an erasure has work left, so that both can skip the namespace. */
  public boolean isSettled() {
    EventIds ids = namespace.eventIds();
    boolean purged = purgedDeletions == namespace.deletedKeys().count();
    return count(purged ? BucketTotals::unsettledLayers : BucketTotals::layers) == 0
        && (ids == null || !ids.hasFrozenRun())
        && !hidesNames();
  }

  /** Whether the namespace could be evicted, once a flush has purged the files of its layers. */
  public boolean awaitsPurge() {
    return namespace.history().isPaging()
        && purgedDeletions != namespace.deletedKeys().count()
        && !isSettled()
        && namespace.size().bytes() - pages().stream().mapToLong(BucketPages::heapBytes).sum()
            <= EvictionCost.MAX_BYTES;
  }

  private int count(ToIntFunction<BucketTotals> layers) {
    return namespace.buckets().stream().map(MetricBuckets::totals).mapToInt(layers).sum();
  }

  private boolean hidesNames() {
    for (MetricCounts metric : namespace.metrics()) {
      if (!namespace.deletedKeys().namesOf(metric.name()).isEmpty()) {
        return true;
      }
    }
    return false;
  }
}
