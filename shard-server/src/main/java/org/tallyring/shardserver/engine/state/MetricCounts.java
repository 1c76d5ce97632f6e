package org.tallyring.shardserver.engine.state;

import static org.tallyring.shardserver.engine.counts.CountQuality.NOTHING_MISSING;

import com.google.protobuf.ByteString;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.BucketCursor;
import org.tallyring.shardserver.engine.counts.BucketSum;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.CountSum;
import org.tallyring.shardserver.engine.counts.DistinctUnion;
import org.tallyring.shardserver.engine.counts.FrequentCounts;
import org.tallyring.shardserver.engine.counts.HitCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.counts.LayeredCounts;
import org.tallyring.shardserver.engine.counts.MetricBuckets;
import org.tallyring.shardserver.engine.counts.OpenWindows;
import org.tallyring.shardserver.engine.counts.Ranking;
import org.tallyring.shardserver.engine.counts.RankingHeap;
import org.tallyring.shardserver.engine.counts.SlotCounts;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.counts.StrategySwap;
import org.tallyring.shardserver.engine.counts.StrategySwap.CountedSince;
import org.tallyring.shardserver.engine.counts.TotalCount;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.RunningTotal;
import org.tallyring.shardserver.engine.strategy.FrequentKeys;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * All counts of one metric, as its strategy has it.
 *
 * <p>All strategies but the sliding window count in buckets of every level and differ in what a
 * bucket holds. The sliding window has a {@link HitLog} and the bucket of all time, and keeps every
 * other level from the horizon on: a bucket's count is then the sum of its hits.
 */
public final class MetricCounts {

  private static final WindowLevel[] LEVELS = WindowLevel.values();

  private final String namespace;
  private final String name;
  private final KeyTable keys;
  private final MetricBuckets buckets;
  private Strategy strategy;

  /** Only of a sliding window. */
  private @Nullable HitLog log;

  private CountedSince since = CountedSince.EVER;

  /** Tells counts from before a swap or a deletion from the present ones; not part of the state. */
  private int swaps;

  private long hits;

  /** Entries dropped, but for those of the present log. */
  private long pruned;

  private long lateCorrections;
  private long lastLateBatch;
  private long lateIncrements;
  private long beyondRetention;

  private final BucketCursor cursor;
  private OpenWindows openWindows = new OpenWindows();

  /** Whether buckets were discarded, here or in the counts by label. */
  private boolean hasGaps;

  /** The metric whose counts by label these are; otherwise this one. */
  private MetricCounts primary = this;

  /** A metric without counts in a namespace. */
  MetricCounts(
      String namespace, String name, KeyTable keys, MetricBuckets buckets, Strategy strategy) {
    this.namespace = namespace;
    this.name = name;
    this.keys = keys;
    this.buckets = buckets;
    this.cursor = new BucketCursor(buckets);
    this.strategy = strategy;
    this.log = newLog(strategy);
  }

  private static @Nullable HitLog newLog(Strategy strategy) {
    return strategy instanceof Strategy.SlidingWindow sliding
        ? new HitLog(sliding.horizonMillis())
        : null;
  }

  public String name() {
    return name;
  }

  public MetricBuckets buckets() {
    return buckets;
  }

  /** The hits of a sliding window; null of another strategy. */
  public @Nullable HitLog log() {
    return log;
  }

  /** From when on its counts are whole. */
  public CountedSince since() {
    return since;
  }

  /** What it counts by now. */
  public Strategy strategy() {
    return strategy;
  }

  /** Increments applied, ever. */
  public long hits() {
    return hits;
  }

  /** Entries dropped, but for those of the present log. */
  public long prunedBesideLog() {
    return pruned;
  }

  /** Sets what a snapshot says. */
  public void restoreStrategy(CountedSince restoredSince, long restoredHits, long restoredPruned) {
    since = restoredSince;
    hits = restoredHits;
    pruned = restoredPruned;
  }

  /** Notes that hits before the horizon may be missing, which a later swap must report. */
  public void noteOlderHitsMissing() {
    since = since.with(NOTHING_MISSING, Objects.requireNonNull(log).floorMillis());
  }

  /** How many batches corrected final windows. */
  public long lateCorrections() {
    return lateCorrections;
  }

  /** How many increments came after their hour, the finest window, was final. */
  public long lateIncrements() {
    return lateIncrements;
  }

  /** How many increments were too old for some bucket, and counted only in the coarser ones. */
  public long beyondRetention() {
    return beyondRetention;
  }

  /** Sets what a snapshot says. */
  public void restore(long restoredCorrections, long restoredLate, long restoredBeyond) {
    lateCorrections = restoredCorrections;
    lateIncrements = restoredLate;
    beyondRetention = restoredBeyond;
  }

  /** Makes the buckets that contain a time the ones that are added to. */
  void moveTo(long timeMillis) {
    cursor.moveTo(timeMillis, finestInBuckets());
  }

  /** A sliding window has its hits for everything but the total. */
  private WindowLevel finestInBuckets() {
    return log == null ? WindowLevel.MINUTE : WindowLevel.ALL;
  }

  /** The bucket of a level that is added to; null if it is not kept. */
  @Nullable BucketCounts current(WindowLevel level) {
    return cursor.current[level.ordinal()];
  }

  /**
   * The window of a level that is added to; null if it is not kept. Only windows, which have the
   * same borders for all metrics.
   */
  @Nullable Interval currentWindow(WindowLevel level) {
    BucketCounts bucket = current(level);
    if (bucket != null || log == null) {
      return bucket == null ? null : bucket.interval();
    }
    Interval window = buckets.width().window(level, cursor.startMillis(level));
    return keeps(window) ? window : null;
  }

  /** How long the finest buckets are that it can be asked for. */
  BucketWidth bucketWidth() {
    return strategy.bucketWidth().in(buckets.width().calendar());
  }

  /** Lets go of the buckets that are added to: some were retired or sealed. */
  void dropCursor() {
    cursor.drop();
  }

  /** See {@link MetricBuckets#freeze}. */
  void freeze(ToLongFunction<WindowLevel> cutoffs, History history, @Nullable LabelSetStore sets) {
    buckets.freeze(cutoffs, history, sets);
    cursor.drop();
    if (sets != null) {
      // It would keep the pages of the frozen heads alive.
      openWindows = new OpenWindows();
    }
  }

  /** See {@link MetricBuckets#remove}. */
  void remove(BitSet slots, Deletions deletions) {
    buckets.remove(slots, deletions);
    cursor.drop();
    if (log != null) {
      slots.stream().forEach(log::remove);
    }
  }

  /**
   * Marks the buckets that start before a time as changed, as a late batch does. Which of them had
   * a deleted key is not known without reading files.
   *
   * @param batch a new number among those of the batches
   */
  void revise(long batch, long beforeMillis, long nowMillis, long latenessMillis, EventLog events) {
    for (BucketCounts bucket : buckets.sorted()) {
      if (bucket.level() == WindowLevel.ALL || bucket.startMillis() < beforeMillis) {
        revise(bucket, batch, nowMillis, latenessMillis, events);
      }
    }
    invalidateResults();
  }

  private void revise(
      BucketCounts bucket, long batch, long nowMillis, long latenessMillis, EventLog events) {
    if (bucket.touch(batch, nowMillis, latenessMillis) && bucket.level().isWindow()) {
      events.windowCorrected(namespace, name, bucket.interval(), bucket.revision());
    }
  }

  /** Makes these the counts by label of a metric. */
  void belongTo(MetricCounts metric) {
    primary = metric;
  }

  /** Whether a coarser bucket may differ from the sum of the finer ones in it. */
  public boolean hasGaps() {
    return primary.hasGaps;
  }

  /** Notes that buckets were discarded. */
  public void noteGaps() {
    hasGaps = true;
  }

  /** Empties a bucket whose layers cannot be read. */
  void discard(WindowLevel level, long startMillis) {
    BucketCounts bucket = buckets.find(level, startMillis);
    if (bucket != null) {
      bucket.discardExact();
      cursor.drop();
      openWindows = new OpenWindows();
    }
  }

  /**
   * Reports an error bound for a bucket from now on, because its counts or its counts by label were
   * discarded.
   *
   * @param batch a new number among those of the batches
   */
  void markInexact(
      BucketCounts bucket,
      long maxError,
      long batch,
      long nowMillis,
      long latenessMillis,
      EventLog events) {
    noteGaps();
    bucket.restoreInheritedQuality(
        bucket.inheritedQuality().or(new CountQuality(maxError, 0, NOTHING_MISSING)));
    revise(bucket, batch, nowMillis, latenessMillis, events);
    invalidateResults();
  }

  /** Makes aggregators drop their cached results of final windows. */
  void invalidateResults() {
    lateCorrections++;
    swaps++;
  }

  /** The size of its layers in history files. */
  public long diskBytes() {
    return buckets.storedLayers().mapToLong(LayerReference::getLength).sum();
  }

  /** The start of the finest bucket that is added to. */
  long finestStartMillis() {
    return cursor.startMillis(WindowLevel.MINUTE);
  }

  /** Its end. */
  long finestEndMillis() {
    return cursor.endMillis(WindowLevel.MINUTE);
  }

  /**
   * Adds rows to the buckets that {@link #moveTo} chose.
   *
   * @param batch the number of the batch in this process, rising from 1
   * @param rows rows of this metric whose times lie in the finest of them
   * @param events where to tell what happens
   */
  void add(
      long batch,
      long acceptedAtMillis,
      long latenessMillis,
      RowBlock rows,
      int from,
      int to,
      EventLog events) {
    long prunedBefore = prunedEver();
    boolean corrects = false;
    boolean complete = true;
    long increments = rows.increments(from, to);
    hits += increments;
    boolean together = strategy instanceof Strategy.FixedWindow && openWindows.bind(cursor.current);
    long sum = together ? RunningTotal.of(rows.deltas, from, to) : 0;
    for (WindowLevel level : LEVELS) {
      BucketCounts bucket = current(level);
      if (bucket == null) {
        complete &= level.compareTo(finestInBuckets()) < 0;
      } else {
        if (bucket.touch(batch, acceptedAtMillis, latenessMillis)) {
          corrects = true;
          if (bucket.level().isWindow()) {
            events.windowCorrected(namespace, name, bucket.interval(), bucket.revision());
          }
        }
        if (together) {
          bucket.noteAdded(sum);
        } else {
          addTo(bucket, rows, from, to);
        }
      }
    }
    if (together) {
      rows.addTo(openWindows, from, to);
    }
    HitLog open = log;
    for (int i = from; open != null && i < to; i++) {
      open.add(rows.slots[i], rows.timesMillis[i], rows.deltas[i]);
    }
    if (prunedEver() > prunedBefore) {
      events.pruned(namespace, name, prunedEver() - prunedBefore);
    }
    if (corrects) {
      noteCorrection(batch);
    }
    if (!complete) {
      beyondRetention += increments;
    }
    WindowLevel hour = WindowLevel.HOUR;
    if (cursor.endMillis(hour) + latenessMillis <= acceptedAtMillis) {
      lateIncrements += increments;
    }
  }

  /**
   * Counts a correction if hits fall into final spans. A sliding window has no bucket that would.
   */
  void noteLateHits(long batch, long finalBeforeMillis, RowBlock rows, int from, int to) {
    for (int i = from; i < to; i++) {
      if (rows.timesMillis[i] < finalBeforeMillis) {
        noteCorrection(batch);
      }
    }
  }

  private void noteCorrection(long batch) {
    if (lastLateBatch != batch) {
      lastLateBatch = batch;
      lateCorrections++;
    }
  }

  /** How many entries were dropped, ever. */
  public long prunedEver() {
    return pruned + (log == null ? 0 : log.pruned());
  }

  private void addTo(BucketCounts bucket, RowBlock rows, int from, int to) {
    if (strategy instanceof Strategy.HeavyHitters hitters) {
      pruned += bucket.addFrequent(hitters.mapSize(), rows, from, to);
    } else {
      bucket.add(strategy, rows, from, to);
    }
  }

  /** The count of a key in an interval. */
  public long count(Interval interval, byte[] key) {
    if (strategy instanceof Strategy.HeavyHitters hitters) {
      return frequent(hitters, buckets.covering(interval)).count(ByteString.copyFrom(key));
    }
    int slot = keys.slotOf(key);
    return slot == KeyTable.NO_SLOT ? 0 : count(interval, slot);
  }

  /** The count of a slot in an interval. */
  long count(Interval interval, int slot) {
    long count = 0;
    for (SlotCounts part : parts(interval)) {
      count += part.get(slot);
    }
    return count;
  }

  /**
   * The sum of the counts of all keys in an interval. Empty if it does not fit in 64 bits, and
   * where there is none: users of several keys are not told apart, and not every heavy hitter is
   * held.
   */
  public OptionalLong total(Interval interval) {
    if (countsUsers() || strategy instanceof Strategy.HeavyHitters) {
      return OptionalLong.empty();
    }
    TotalCount total = new TotalCount();
    if (log != null && interval.level() != WindowLevel.ALL) {
      parts(interval).forEach(part -> part.forEach(Long.MIN_VALUE, total));
      return total.sum();
    }
    for (BucketCounts bucket : buckets.covering(interval)) {
      OptionalLong ofBucket = bucket.total();
      if (ofBucket.isEmpty()) {
        return ofBucket;
      }
      total.add(ofBucket.getAsLong());
    }
    return total.sum();
  }

  /**
   * The start of the latest window before an interval, of its level, in which anything was counted;
   * empty if there is none, and for a sliding window, which counts in none.
   */
  public OptionalLong previousWindow(Interval interval) {
    Long start = buckets.startBefore(interval.level(), interval.startMillis());
    return start == null || log != null ? OptionalLong.empty() : OptionalLong.of(start);
  }

  /**
   * The counts of an interval, part by part: a count is the sum of the parts'. For one question,
   * since they change with the next batch.
   */
  public List<SlotCounts> parts(Interval interval) {
    if (log != null && interval.level() != WindowLevel.ALL) {
      return List.of(new HitCounts(log, interval.startMillis(), interval.endMillis()));
    }
    List<BucketCounts> covering = buckets.covering(interval);
    if (strategy instanceof Strategy.HeavyHitters hitters) {
      return List.of(new FrequentCounts(name, keys, frequent(hitters, covering)));
    }
    if (strategy instanceof Strategy.Distinct distinct && covering.size() > 1) {
      int log2Registers = distinct.log2Registers();
      return List.of(
          new DistinctUnion(
              log2Registers,
              covering.stream().map(bucket -> bucket.distinct(log2Registers)).toList()));
    }
    if (strategy instanceof Strategy.FixedWindow && covering.size() > 1 && !hasGaps()) {
      List<SlotCounts> fewer = BucketSum.of(buckets, interval);
      if (fewer != null) {
        return LayeredCounts.combine(fewer);
      }
    }
    return LayeredCounts.combine(covering.stream().map(BucketCounts::counts).toList());
  }

  /** Whether its counts are numbers of users, who are one however often they come. */
  public boolean countsUsers() {
    return strategy instanceof Strategy.Distinct;
  }

  /**
   * Identifies the state of an interval's counts. Batch numbers only rise, so the highest one
   * changes with every addition, and dropping buckets changes their number.
   */
  public CountsVersion version(Interval interval) {
    // Every hit of a sliding window is also added to its total.
    Collection<BucketCounts> changing =
        buckets.within(log == null ? interval : Interval.window(WindowLevel.ALL, 0));
    return new CountsVersion(
        changing.size(),
        changing.stream().mapToLong(BucketCounts::lastBatch).max().orElse(0),
        swaps);
  }

  /**
   * A copy that another thread can read within some intervals, by slot. See {@link
   * MetricBuckets#frozen}.
   */
  public MetricCounts frozen(List<Interval> bounds, int @Nullable [] only, History reader) {
    MetricCounts copy =
        new MetricCounts(namespace, name, keys, buckets.frozen(bounds, only, reader), strategy);
    copy.log = log == null ? null : log.frozen();
    copy.since = since;
    copy.hasGaps = hasGaps();
    return copy;
  }

  /** The keys with the highest counts of an interval, if the metric counts heavy hitters. */
  public FrequentKeys frequent(Interval interval) {
    return frequent((Strategy.HeavyHitters) strategy, buckets.covering(interval));
  }

  private static FrequentKeys frequent(Strategy.HeavyHitters hitters, List<BucketCounts> covering) {
    if (covering.size() == 1) {
      return covering.get(0).frequent(hitters.mapSize());
    }
    FrequentKeys merged = new FrequentKeys(hitters.mapSize());
    covering.forEach(bucket -> merged.merge(bucket.frequent(hitters.mapSize())));
    return merged;
  }

  /** The counts of a key in the buckets of an interval, one by one. */
  public long[] series(Interval interval, byte[] key) {
    long[] series = new long[interval.size()];
    long start = interval.startMillis();
    for (int i = 0; i < series.length; i++) {
      series[i] = count(interval.bucket(start), key);
      start = interval.end(start);
    }
    return series;
  }

  /** How many batches corrected the buckets of an interval after they were final. */
  public long revision(Interval interval) {
    long revision = 0;
    for (BucketCounts bucket : buckets.within(interval)) {
      revision += bucket.revision();
    }
    return revision;
  }

  /** How good the counts of an interval are. */
  public CountQuality quality(Interval interval) {
    CountQuality quality = CountQuality.EXACT;
    for (BucketCounts bucket : buckets.covering(interval)) {
      quality = quality.plus(bucket.quality());
    }
    // Also where nothing was counted yet, so that all ranges say the same.
    quality = quality.or(new CountQuality(0, strategy.standardError(), NOTHING_MISSING));
    boolean ofAllTime = interval.level() == WindowLevel.ALL;
    long sinceMillis = ofAllTime ? since.totalMillis() : since.windowsMillis();
    return sinceMillis == NOTHING_MISSING || (!ofAllTime && interval.startMillis() >= sinceMillis)
        ? quality
        : quality.or(new CountQuality(0, 0, sinceMillis));
  }

  /**
   * The best {@code k} of an interval.
   *
   * @param sum scratch: all 0, before and after
   */
  public Ranking ranking(Interval interval, int k, CountSum sum) {
    return unlabelled(interval, k, sum).with(quality(interval));
  }

  private Ranking unlabelled(Interval interval, int k, CountSum sum) {
    long revision = revision(interval);
    if (strategy instanceof Strategy.HeavyHitters hitters) {
      return Ranking.of(frequent(hitters, buckets.covering(interval)).best(k), revision);
    }
    List<SlotCounts> parts = parts(interval);
    if (parts.size() == 1) {
      return RankingHeap.rank(
          keys, parts.get(0), revision, k, RankingHeap.NO_FLOOR, RankingHeap.NO_FLOOR);
    }
    try {
      parts.forEach(part -> part.addTo(sum, 1));
      return RankingHeap.rank(keys, sum, revision, k, RankingHeap.NO_FLOOR, RankingHeap.NO_FLOOR);
    } finally {
      sum.clear();
    }
  }

  /**
   * From when on everything is here that belongs in buckets of a level; the least number if nothing
   * was ever given up.
   *
   * @param width how long the finest buckets are that are asked for
   * @param nextMillis no event time so far lies here or later
   */
  long keptFrom(WindowLevel level, BucketWidth width, long nextMillis) {
    HitLog hitLog = log;
    if (hitLog != null && level != WindowLevel.ALL) {
      return hitLog.floorMillis();
    }
    if (level == WindowLevel.MINUTE && !strategy.bucketWidth().divides(width)) {
      // Nothing so far is in such buckets; after a swap to them everything that comes will be.
      return nextMillis;
    }
    return buckets.edge(level);
  }

  /** From when on the finest buckets hold everything; the least number if always. */
  long finestKeptFrom() {
    return keptFrom(WindowLevel.MINUTE, bucketWidth(), Long.MAX_VALUE);
  }

  /** Whether everything that belongs in an interval is here. */
  boolean keeps(Interval interval) {
    // Of buckets that cannot be put together none is here: their end lies after any start.
    return interval.startMillis()
        >= keptFrom(interval.level(), interval.width(), interval.endMillis());
  }

  /** What its counts and hits take in memory, about. */
  StateSize size() {
    HitLog hitLog = log;
    return buckets.size().plus(new StateSize(hitLog == null ? 0 : hitLog.bytes(), 0));
  }

  /** What it has counted and holds. */
  public MetricStats stats() {
    HitLog hitLog = log;
    long entries = hitLog == null ? 0 : hitLog.entries();
    long bytes = hitLog == null ? 0 : hitLog.bytes();
    for (BucketCounts bucket : buckets.sorted()) {
      entries += bucket.size();
      bytes += bucket.bytes();
    }
    BucketCounts total = buckets.find(WindowLevel.ALL, 0);
    return new MetricStats(
        hits, total == null ? 0 : total.size(), entries, prunedEver(), bytes, diskBytes());
  }

  /**
   * Counts by another strategy from here on; what becomes of the counts so far, {@link
   * StrategySwap} says.
   *
   * @param watermarkMillis the highest event time seen: whatever is later will be counted
   * @param events where to tell what happens
   */
  void swap(Strategy to, long watermarkMillis, EventLog events) {
    Strategy from = strategy;
    if (to.equals(from)) {
      return;
    }
    strategy = to;
    openWindows = new OpenWindows();
    swaps++;
    cursor.drop();
    events.strategySwapped(namespace, name, from.name(), to.name());
    HitLog oldLog = log;
    log = newLog(to);
    pruned += oldLog == null ? 0 : oldLog.pruned();
    StrategySwap swap = new StrategySwap(from, to, buckets, keys);
    long freshMillis = watermarkMillis == Long.MIN_VALUE ? Long.MIN_VALUE : watermarkMillis + 1;
    since = swap.convert(oldLog, log, since, freshMillis);
    if (swap.beginsAfresh()) {
      events.strategyReset(namespace, name, to.name());
    }
  }
}
