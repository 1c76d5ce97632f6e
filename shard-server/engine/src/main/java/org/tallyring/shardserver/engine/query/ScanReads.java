package org.tallyring.shardserver.engine.query;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.tallyring.query.scan.AttributeFilters;
import org.tallyring.query.scan.RangeCounts;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.state.CountsVersion;
import org.tallyring.shardserver.engine.state.MetricCounts;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.KeptBuckets;
import org.tallyring.topology.window.WindowLevel;

/** The steps of a scan that run on the range's writer. None of them reads counts or files. */
public final class ScanReads {

  private final EngineState state;

  public ScanReads(EngineState state) {
    this.state = state;
  }

  /**
   * Returns the retention of a scan's metrics if the scan needs expired buckets; otherwise empty.
   */
  public Optional<KeptBuckets> lacking(long namespaceUid, Scan scan) {
    NamespaceCounts namespace = state.held(namespaceUid);
    KeptBuckets all = KeptBuckets.EVERYTHING;
    boolean lacks = false;
    for (Map.Entry<String, List<Interval>> metric : scan.bounds().entrySet()) {
      for (Interval bound : metric.getValue()) {
        KeptBuckets kept =
            namespace == null
                ? KeptBuckets.EVERYTHING
                : namespace.retention().kept(metric.getKey(), bound);
        lacks |= !kept.keeps(bound);
        all = all.and(kept);
      }
    }
    return lacks ? Optional.of(all) : Optional.empty();
  }

  /** Returns the retention of a scan's metrics at every level. */
  public KeptBuckets retained(long namespaceUid, Scan scan) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return namespace == null
        ? KeptBuckets.EVERYTHING
        : scan.bounds().keySet().stream()
            .map(metric ->
                namespace
                    .retention()
                    .kept(
                        metric,
                        namespace
                            .bucketWidth(metric)
                            .window(
                                WindowLevel.MINUTE,
                                namespace.bucketWidth(metric).start(WindowLevel.MINUTE, 0))))
            .reduce(KeptBuckets.EVERYTHING, KeptBuckets::and);
  }

  /** Returns a version that stays equal while the counts that a scan reads are unchanged. */
  public List<CountsVersion> version(long namespaceUid, Scan scan) {
    List<CountsVersion> versions = new ArrayList<>();
    scan.bounds()
        .forEach((metric, bounds) -> {
          MetricCounts counts = state.metric(namespaceUid, metric);
          if (counts != null) {
            bounds.forEach(bound -> versions.add(counts.reads().version(bound)));
          }
        });

    return versions;
  }

  /**
   * The reads of a scan that is one ranking.
   *
   * @param checkpoint called often by a scan; it stops the scan by throwing
   */
  public ViewReads view(long namespaceUid, Scan scan, Runnable checkpoint) {
    return new ViewReads(this, namespaceUid, state.namespaces.get(namespaceUid), scan, checkpoint);
  }

  /** Those of some keys that pass the attribute filters of a scan. */
  public List<ByteString> passing(long namespaceUid, Scan scan, List<ByteString> keys) {
    NamespaceCounts namespace = state.held(namespaceUid);
    if (namespace == null || scan.plan().getAttributeFiltersCount() == 0) {
      return keys;
    }
    IntPredicate filters =
        new AttributeFilters(scan.plan().getAttributeFiltersList(), namespace.frozenAttributes());
    return keys.stream()
        .filter(key -> filters.test(namespace.keys().slotOf(key.toByteArray())))
        .toList();
  }

  /**
   * Freezes what a scan reads, so that another thread can run it while the writer continues.
   *
   * @throws KeysNotHeldException if it needs every key of a metric that counts heavy hitters
   */
  public RangeCounts freeze(long namespaceUid, Scan scan) {
    NamespaceCounts namespace = state.held(namespaceUid);
    return new FrozenRange(
        namespace == null ? new NamespaceCounts(namespaceUid, "", state.history) : namespace, scan);
  }
}
