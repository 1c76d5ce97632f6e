package org.tallyring.shardserver.engine.state;

import static org.tallyring.shardserver.engine.slot.CountQuality.NOTHING_MISSING;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Values;
import org.tallyring.query.scan.MetricCells;
import org.tallyring.query.scan.ValueChoice;
import org.tallyring.shardserver.engine.bucket.BucketPages;
import org.tallyring.shardserver.engine.bucket.BucketSum;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.slot.CountQuality;
import org.tallyring.shardserver.engine.slot.LayeredCounts;
import org.tallyring.shardserver.engine.slot.SlotCounts;
import org.tallyring.shardserver.engine.slot.TotalCount;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Reads a metric's statistics, and its counts in intervals. Counts are missing unless {@link
 * #keeps} holds.
 */
public final class MetricReads {

  private final MetricCounts metric;
  private final MetricBuckets buckets;
  private final KeyTable keys;

  MetricReads(MetricCounts metric, MetricBuckets buckets, KeyTable keys) {
    this.metric = metric;
    this.buckets = buckets;
    this.keys = keys;
  }

  /** A key's count, or its value, which may be {@link Values#ABSENT}. */
  public long count(Interval interval, byte[] key) {
    int slot = keys.slotOf(key);
    if (metric.strategy() instanceof HeavyHittersStrategy hitters) {
      List<BucketCounts> covering = buckets.covering(interval);
      long exact =
          slot == KeyTable.NO_SLOT
              ? 0
              : HeavyHittersStrategy.exactParts(covering).stream()
                  .mapToLong(part -> part.get(slot))
                  .sum();
      return exact + hitters.count(covering, ByteString.copyFrom(key));
    }
    if (slot == KeyTable.NO_SLOT) {
      return metric.keepsValues() ? Values.ABSENT : 0;
    }
    return count(interval, slot);
  }

  /**
   * A sum that reads no bucket outside the interval, so that a quota needs only those on the heap.
   */
  public long countWithin(Interval interval, int slot) {
    SlotCounts hits = hits(interval);
    if (hits != null) {
      return hits.get(slot);
    }
    long count = 0;
    for (BucketCounts bucket : buckets.covering(interval)) {
      count += bucket.get(slot);
    }
    return count;
  }

  long count(Interval interval, int slot) {
    if (metric.keepsValues()) {
      ValueChoice choice = new ValueChoice(metric.valueRule());
      buckets.covering(interval).forEach(bucket -> bucket.exact().offerValue(slot, choice));
      return choice.value();
    }
    long count = 0;
    for (SlotCounts part : parts(interval)) {
      count += part.get(slot);
    }
    return count;
  }

  /** A key's count in each bucket of an interval. */
  public long[] series(Interval interval, byte[] key) {
    long[] series = new long[interval.size()];
    long start = interval.startMillis();
    for (int i = 0; i < series.length; i++) {
      series[i] = count(interval.bucket(start), key);
      start = interval.end(start);
    }
    return series;
  }

  /**
   * The sum over all keys in an interval. Empty if it overflows 64 bits, or if the strategy has no
   * such sum: distinct counts are not additive across keys, and heavy hitters omit keys.
   */
  public OptionalLong total(Interval interval) {
    if (metric.strategy().kind() != MetricCells.Kind.ADDITIVE) {
      return OptionalLong.empty();
    }
    SlotCounts hits = hits(interval);
    if (hits != null) {
      return TotalCount.of(hits);
    }
    TotalCount total = new TotalCount();
    for (BucketCounts bucket : buckets.covering(interval)) {
      OptionalLong bucketTotal = bucket.total();
      if (bucketTotal.isEmpty()) {
        return bucketTotal;
      }
      total.add(bucketTotal.getAsLong());
    }
    return total.sum();
  }

  /**
   * The start of the latest non-empty window before an interval, at its level. Empty if there is
   * none, and for a sliding window, which has no such buckets.
   */
  public OptionalLong previousWindow(Interval interval) {
    Long start = buckets.startBefore(interval.level(), interval.startMillis());
    return start == null || metric.log() != null ? OptionalLong.empty() : OptionalLong.of(start);
  }

  /** The parts that add up to an interval's counts. Valid only until the next batch. */
  public List<SlotCounts> parts(Interval interval) {
    SlotCounts hits = hits(interval);
    if (hits != null) {
      return List.of(hits);
    }
    List<BucketCounts> covering = buckets.covering(interval);
    if (!metric.isExact()) {
      return metric.strategy().parts(metric.name(), keys, covering);
    }
    List<SlotCounts> compact =
        covering.size() > 1 && !metric.hasGaps() ? BucketSum.of(buckets, interval) : null;
    return LayeredCounts.combine(
        compact != null ? compact : List.copyOf(Lists.transform(covering, BucketCounts::counts)));
  }

  /** The counts of an interval if a sliding window's hits serve it; otherwise null. */
  private @Nullable SlotCounts hits(Interval interval) {
    HitLog log = metric.log();
    return log == null || interval.level() == WindowLevel.ALL
        ? null
        : log.between(interval.startMillis(), interval.endMillis());
  }

  /** The heavy hitters of an interval. The metric must use that strategy. */
  public FrequentKeys frequent(Interval interval) {
    return ((HeavyHittersStrategy) metric.strategy()).merged(buckets.covering(interval));
  }

  /**
   * Identifies the state of an interval's counts. Batch numbers only increase, so the highest one
   * changes with every addition, and dropping buckets changes their number.
   */
  public CountsVersion version(Interval interval) {
    // Every hit of a sliding window is also added to its total.
    Collection<BucketCounts> changing =
        buckets.within(metric.log() == null ? interval : Interval.window(WindowLevel.ALL, 0));
    return new CountsVersion(
        changing.size(),
        changing.stream().mapToLong(BucketCounts::lastBatch).max().orElse(0),
        metric.revisions().invalidations());
  }

  /** The sum of the revisions of an interval's buckets. */
  public long revision(Interval interval) {
    long revision = 0;
    for (BucketCounts bucket : buckets.within(interval)) {
      revision += bucket.revision();
    }
    return revision;
  }

  public CountQuality quality(Interval interval) {
    CountQuality quality = CountQuality.EXACT;
    for (BucketCounts bucket : buckets.covering(interval)) {
      quality = quality.plus(bucket.quality());
    }
    // Applies to empty intervals too, so that all ranges report the same error.
    quality = quality.or(CountQuality.withStandardError(metric.strategy().standardError()));
    boolean isAllTime = interval.level() == WindowLevel.ALL;
    long sinceMillis = isAllTime ? metric.since().totalMillis() : metric.since().windowsMillis();
    return sinceMillis == NOTHING_MISSING || (!isAllTime && interval.startMillis() >= sinceMillis)
        ? quality
        : quality.or(new CountQuality(0, 0, sinceMillis));
  }

  /**
   * The time from which a level is complete; {@link Long#MIN_VALUE} if nothing has been dropped.
   *
   * @param width the requested base resolution
   * @param nextMillis a time after every event time so far
   */
  long keptFrom(WindowLevel level, BucketWidth width, long nextMillis) {
    HitLog hitLog = metric.log();
    if (hitLog != null && level != WindowLevel.ALL) {
      return hitLog.floorMillis();
    }
    if (level == WindowLevel.MINUTE && !metric.bucketWidth().divides(width)) {
      // Existing counts cannot serve this width. After a swap to it, later ones can.
      return nextMillis;
    }
    return buckets.edge(level);
  }

  /** The time from which the base resolution is complete; {@link Long#MIN_VALUE} if always. */
  long finestKeptFrom() {
    return keptFrom(WindowLevel.MINUTE, metric.bucketWidth(), Long.MAX_VALUE);
  }

  /** Whether all counts of an interval are retained. */
  boolean keeps(Interval interval) {
    // For a width that cannot be served this compares the start with the end, and is false.
    return interval.startMillis()
        >= keptFrom(interval.level(), interval.width(), interval.endMillis());
  }

  /** The size of its layers and archived pages in history files. */
  public long diskBytes() {
    BucketPages pages = buckets.pages();
    return buckets.totals().diskBytes() + (pages == null ? 0 : pages.diskBytes());
  }

  public MetricStats stats() {
    HitLog hitLog = metric.retainedHits();
    long entries = hitLog == null ? 0 : hitLog.entries();
    long bytes = hitLog == null ? 0 : hitLog.bytes();
    BucketPages pages = buckets.pages();
    entries += pages == null ? 0 : pages.entries();
    entries += buckets.unpaged().stream().mapToLong(BucketCounts::size).sum();
    BucketCounts total = buckets.find(WindowLevel.ALL, 0);
    return new MetricStats(
        metric.writer().hits(),
        total == null ? 0 : total.size(),
        entries,
        metric.writer().prunedEver(),
        bytes + buckets.totals().heapBytes(),
        diskBytes());
  }
}
