package org.tallyring.shardserver.engine.state;

import static org.tallyring.shardserver.engine.counts.CountQuality.NOTHING_MISSING;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.LayerReference;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.BucketPages;
import org.tallyring.shardserver.engine.counts.CountQuality;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.counts.MetricBuckets;
import org.tallyring.shardserver.engine.counts.OpenWindows;
import org.tallyring.shardserver.engine.counts.StateSize;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.RunningTotal;
import org.tallyring.shardserver.engine.strategy.CellStrategy;
import org.tallyring.shardserver.engine.strategy.FixedWindowStrategy;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.engine.strategy.StrategySwap;
import org.tallyring.shardserver.engine.strategy.StrategySwap.CountedSince;
import org.tallyring.shardserver.engine.strategy.ValueStrategy;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * All counts of one metric in one range, stored according to its {@link Strategy}. Queries go
 * through {@link #reads}.
 *
 * <p>All strategies except the sliding window count in buckets of every level, and differ in what a
 * bucket holds. A sliding window has only the all-time bucket and a {@link HitLog}. It serves the
 * other levels by summing hits, back to its horizon.
 */
public final class MetricCounts {

  private static final WindowLevel[] LEVELS = WindowLevel.values();

  /** The heap size of a metric without buckets. */
  private static final int EMPTY_BYTES = 1_400;

  private final String namespace;
  private final String name;
  private final KeyTable keys;
  private final MetricBuckets buckets;
  private final MetricReads reads;
  private final History history;
  private Strategy strategy;

  // Cached from the strategy, so that exact increments and their rules make no megamorphic call.
  private boolean exact;
  private boolean slides;
  private BucketWidth bucketWidth;

  /** Null unless the strategy has a horizon. */
  private @Nullable HitLog log;

  private CountedSince since = CountedSince.COMPLETE;

  /** Changes the {@link CountsVersion} on a swap or a deletion. Not stored in snapshots. */
  private int invalidations;

  /** Null unless a view follows this metric. */
  private @Nullable ChangeLog changes;

  private long hits;

  /** The number of pruned entries, excluding those of the current log. */
  private long pruned;

  private long lateCorrections;
  private long lastLateBatch;
  private long lateIncrements;
  private long beyondRetention;

  private final BucketCursor cursor;
  private OpenWindows openWindows = new OpenWindows();

  /** Whether buckets were discarded, here or in the counts by label. */
  private boolean hasGaps;

  /** See {@link #quotaSpanMillis}. */
  private long quotaSpanMillis;

  private long decrementsUntilMillis;

  /** The metric whose counts by label this object holds; otherwise {@code this}. */
  private MetricCounts primary = this;

  /** Maps a slot of a head to its cell in the layers. */
  private IntToLongFunction cellOf = slot -> CellCursor.cellOf(slot, 0);

  MetricCounts(
      String namespace,
      String name,
      KeyTable keys,
      MetricBuckets buckets,
      Strategy strategy,
      History history) {
    this.history = history;
    this.namespace = namespace;
    this.name = name;
    this.keys = keys;
    this.buckets = buckets;
    this.cursor = new BucketCursor(buckets);
    this.reads = new MetricReads(this, buckets, keys);
    setStrategy(strategy);
  }

  private void setStrategy(Strategy newStrategy) {
    dropViews();
    strategy = newStrategy;
    exact = newStrategy.isExact();
    bucketWidth = newStrategy.bucketWidth().in(buckets.width().calendar());
    log = primary == this ? newStrategy.newLog(history::format) : null;
    if (log != null) {
      log.limitBy(history.time());
    }
    slides = log != null && !(newStrategy instanceof FixedWindowStrategy);
  }

  public String name() {
    return name;
  }

  public MetricBuckets buckets() {
    return buckets;
  }

  public MetricReads reads() {
    return reads;
  }

  /** The hits of a sliding window; null for other strategies. */
  public @Nullable HitLog log() {
    return slides ? log : null;
  }

  /** As {@link #log}, or the hits that a fixed window retains for quotas. */
  public @Nullable HitLog retainedHits() {
    return log;
  }

  /** The times from which the counts are complete. */
  public CountedSince since() {
    return since;
  }

  public Strategy strategy() {
    return strategy;
  }

  /** The strategy if it keeps cells; otherwise null. */
  public @Nullable CellStrategy cellStrategy() {
    return !exact && strategy instanceof CellStrategy cells ? cells : null;
  }

  /** The rule of a metric that keeps values; otherwise {@code VALUE_RULE_NONE}. */
  public ValueRule valueRule() {
    return !exact && strategy instanceof ValueStrategy values
        ? values.rule()
        : ValueRule.VALUE_RULE_NONE;
  }

  public boolean keepsValues() {
    return valueRule() != ValueRule.VALUE_RULE_NONE;
  }

  /**
   * The longest span that a quota has read, whose buckets stay on the heap; 1 if quotas have read
   * only weeks, and 0 if they have read only single buckets.
   */
  public long quotaSpanMillis() {
    return quotaSpanMillis;
  }

  public void noteQuotaSpan(long millis) {
    quotaSpanMillis = Math.max(quotaSpanMillis, millis);
  }

  /** Logs increments from now on, for as long as the result is reachable. */
  public ChangeLog.Position follow() {
    if (changes == null) {
      changes = new ChangeLog(keys);
    }
    return changes.position();
  }

  @Nullable ChangeLog changes() {
    return changes;
  }

  /** Required after any change of counts that is not an increment. */
  void dropViews() {
    if (changes != null) {
      changes.close();
      changes = null;
    }
  }

  /** An event time after all negative deltas, so that span rules need not search later buckets. */
  public long decrementsUntilMillis() {
    return decrementsUntilMillis;
  }

  public void noteDecrementsUntil(long millis) {
    decrementsUntilMillis = Math.max(decrementsUntilMillis, millis);
  }

  private void noteDecrements(RowBlock rows, int from, int to) {
    for (int i = from; i < to; i++) {
      if (rows.deltas[i] < 0 && history.has(Feature.SPAN_DECREMENTS)) {
        noteDecrementsUntil(rows.timesMillis[i] + 1);
      }
    }
  }

  boolean isExact() {
    return exact;
  }

  int invalidations() {
    return invalidations;
  }

  void restoreInvalidations(int restored) {
    invalidations = restored;
  }

  /** The total number of increments applied. */
  public long hits() {
    return hits;
  }

  /** The number of pruned entries, excluding those of the current log. */
  public long prunedBesideLog() {
    return pruned;
  }

  public void restoreStrategy(CountedSince restoredSince, long restoredHits, long restoredPruned) {
    since = restoredSince;
    hits = restoredHits;
    pruned = restoredPruned;
  }

  /** Records that hits before the horizon may be missing, which a later swap must report. */
  public void noteOlderHitsMissing() {
    since = since.with(NOTHING_MISSING, Objects.requireNonNull(log).floorMillis());
  }

  /** The number of corrections of final windows. */
  public long lateCorrections() {
    return lateCorrections;
  }

  /** The number of increments that arrived after their hour, the finest window, became final. */
  public long lateIncrements() {
    return lateIncrements;
  }

  /**
   * The number of increments that were past the retention of a level, and counted only in coarser
   * ones.
   */
  public long beyondRetention() {
    return beyondRetention;
  }

  public void restore(long restoredCorrections, long restoredLate, long restoredBeyond) {
    lateCorrections = restoredCorrections;
    lateIncrements = restoredLate;
    beyondRetention = restoredBeyond;
  }

  /** Moves the cursor to the buckets that contain a time. */
  void moveTo(long timeMillis) {
    cursor.moveTo(timeMillis, finestInBuckets());
  }

  /** A sliding window serves every level but all-time from its hits. */
  private WindowLevel finestInBuckets() {
    return slides ? WindowLevel.ALL : WindowLevel.MINUTE;
  }

  /** The cursor's bucket at a level; null if it is not retained. */
  @Nullable BucketCounts current(WindowLevel level) {
    return cursor.current[level.ordinal()];
  }

  /**
   * The cursor's window at a level; null if it is not retained. Only for window levels, whose
   * boundaries are the same for all metrics.
   */
  @Nullable Interval currentWindow(WindowLevel level) {
    BucketCounts bucket = current(level);
    if (bucket != null || !slides) {
      return bucket == null ? null : bucket.interval();
    }
    Interval window = buckets.width().window(level, cursor.startMillis(level));
    return reads.keeps(window) ? window : null;
  }

  /** The finest resolution that queries can use. */
  BucketWidth bucketWidth() {
    return bucketWidth;
  }

  /** Required after buckets have expired or been compressed. */
  void dropCursor() {
    cursor.drop();
  }

  /** See {@link OpenWindows#compact}. */
  void compact(long watermarkMillis) {
    openWindows.compact(watermarkMillis);
  }

  /** See {@link MetricBuckets#freeze}. */
  void freeze(ToLongFunction<WindowLevel> cutoffs, History history, @Nullable LabelSetStore sets) {
    buckets.freeze(cutoffs, history, sets);
    cursor.drop();
    if (sets != null) {
      // The old instance would pin the pages of the frozen heads.
      openWindows = new OpenWindows();
    }
  }

  /** See {@link MetricBuckets#pageOut}. */
  void pageOut(ToLongFunction<WindowLevel> cutoffs) {
    if (buckets.pageOut(cutoffs)) {
      cursor.drop();
      // A page has no batch numbers, so the version could otherwise return to an earlier one.
      invalidations++;
    }
  }

  /** See {@link MetricBuckets#remove}. */
  void remove(BitSet slots, BitSet keySlots, Deletions deletions) {
    buckets.remove(slots, keySlots, deletions);
    openWindows.keysDeleted(slots);
    cursor.drop();
    if (log != null) {
      slots.stream().forEach(log::remove);
    }
  }

  /**
   * Removes keys from the summaries that store them by name, and marks all buckets that may have
   * held them as changed, as a late batch does. Finding those that did would require reading files.
   *
   * @param batch an unused batch number
   */
  void revise(
      long batch, KeySelection deleted, long nowMillis, long latenessMillis, EventLog events) {
    buckets.update(
        bucket -> {
          bucket.removeKeys(deleted.matches());
          if (bucket.level() == WindowLevel.ALL || bucket.startMillis() < deleted.beforeMillis()) {
            revise(bucket, batch, nowMillis, latenessMillis, events);
          }
        });
    invalidateResults();
  }

  private void revise(
      BucketCounts bucket, long batch, long nowMillis, long latenessMillis, EventLog events) {
    if (bucket.touch(batch, nowMillis, latenessMillis) && bucket.level().isWindow()) {
      events.windowCorrected(namespace, name, bucket.interval(), bucket.revision());
    }
  }

  /** Marks this object as the counts by label of a metric. */
  void setPrimary(MetricCounts metric, LabelSets sets) {
    primary = metric;
    log = null;
    cellOf = set -> CellCursor.cellOf(sets.keySlot(set), sets.combination(set));
  }

  /** Whether a coarser bucket may differ from the sum of the finer ones in it. */
  public boolean hasGaps() {
    return primary.hasGaps;
  }

  /** Records that buckets were discarded. */
  public void noteGaps() {
    hasGaps = true;
  }

  /** Empties a bucket whose layers cannot be read. */
  void discard(WindowLevel level, long startMillis) {
    BucketCounts bucket = buckets.find(level, startMillis);
    if (bucket != null) {
      bucket.clear();
      cursor.drop();
      openWindows = new OpenWindows();
    }
  }

  /** Drops the buckets that end by a time, because some of them cannot be read. */
  void discardUntil(long endMillis) {
    buckets.dropUntil(endMillis);
    cursor.drop();
    openWindows = new OpenWindows();
    since = since.with(NOTHING_MISSING, endMillis);
    noteGaps();
    invalidateResults();
  }

  /**
   * Gives a bucket a permanent error bound, because its counts or its counts by label were
   * discarded.
   *
   * @param batch an unused batch number
   */
  void markInexact(
      BucketCounts bucket,
      long maxError,
      long batch,
      long nowMillis,
      long latenessMillis,
      EventLog events) {
    noteGaps();
    bucket.inherit(CountQuality.withMaxError(maxError));
    revise(bucket, batch, nowMillis, latenessMillis, events);
    invalidateResults();
  }

  /** See {@link NamespaceCounts#rewind}. */
  void rewind(long timeMillis) {
    if (buckets.rewind(timeMillis)) {
      noteGaps();
    }
    if (log != null && log.rewind(timeMillis) && slides) {
      since = since.with(NOTHING_MISSING, timeMillis);
    }
    since =
        new CountedSince(
            Math.min(since.totalMillis(), timeMillis), Math.min(since.windowsMillis(), timeMillis));
    cursor.drop();
    openWindows = new OpenWindows();
  }

  /** Makes aggregators drop their cached results of final windows. */
  void invalidateResults() {
    dropViews();
    lateCorrections++;
    invalidations++;
  }

  /** The size of its layers and archived pages in history files. */
  public long diskBytes() {
    BucketPages pages = buckets.pages();
    return buckets.storedLayers().mapToLong(LayerReference::getLength).sum()
        + (pages == null ? 0 : pages.diskBytes());
  }

  /** The start of the cursor's base-resolution bucket. */
  long finestStartMillis() {
    return cursor.startMillis(WindowLevel.MINUTE);
  }

  long finestEndMillis() {
    return cursor.endMillis(WindowLevel.MINUTE);
  }

  /**
   * Adds rows to the buckets that {@link #moveTo} selected.
   *
   * @param batch the batch's number in this process, increasing from 1
   * @param rows rows of this metric whose times lie in the cursor's base-resolution bucket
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
    noteDecrements(rows, from, to);
    if (changes != null && !changes.append(rows, from, to)) {
      dropViews();
    }
    boolean interleaved = exact && openWindows.bind(cursor.current);
    long sum = interleaved ? RunningTotal.of(rows.deltas, from, to) : 0;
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
        if (interleaved) {
          bucket.exact().noteAdded(sum);
        } else if (exact) {
          bucket.add(rows.slots, rows.deltas, from, to);
        } else {
          if (strategy instanceof HeavyHittersStrategy hitters) {
            hitters.convertExact(bucket, keys);
          } else {
            bucket.resume(rows.slots, from, to, cellOf);
          }
          pruned += strategy.add(bucket, rows, from, to);
        }
      }
    }
    if (interleaved) {
      rows.addTo(openWindows, from, to);
    }
    HitLog hitLog = log;
    for (int i = from; hitLog != null && i < to; i++) {
      hitLog.add(rows.slots[i], rows.timesMillis[i], rows.deltas[i]);
    }
    // A fixed window loses no count with its hits.
    if (prunedEver() > prunedBefore && (slides || hitLog == null)) {
      events.pruned(namespace, name, prunedEver() - prunedBefore);
    }
    if (corrects) {
      noteCorrection(batch);
    }
    if (!complete && !Sampling.isDigitMetric(name)) {
      beyondRetention += increments;
    }
    WindowLevel hour = WindowLevel.HOUR;
    if (cursor.endMillis(hour) + latenessMillis <= acceptedAtMillis) {
      lateIncrements += increments;
    }
  }

  /**
   * Counts a correction if hits fall into final spans. A sliding window has no buckets to detect
   * it.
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

  /** The total number of pruned entries. */
  public long prunedEver() {
    return pruned + (log == null ? 0 : log.pruned());
  }

  /**
   * A copy that another thread can read within some intervals, by slot. See {@link
   * MetricBuckets#frozen}.
   */
  public MetricCounts frozen(List<Interval> bounds, int @Nullable [] only, History reader) {
    MetricCounts copy =
        new MetricCounts(
            namespace, name, keys, buckets.frozen(bounds, only, reader), strategy, reader);
    copy.log = log == null || !slides ? null : log.frozen();
    copy.since = since;
    copy.hasGaps = hasGaps();
    return copy;
  }

  /** The approximate heap size of counts and hits. */
  public StateSize size() {
    HitLog hitLog = log;
    return buckets
        .size()
        .plus(new StateSize(EMPTY_BYTES + (hitLog == null ? 0 : hitLog.bytes()), 0));
  }

  public MetricStats stats() {
    HitLog hitLog = log;
    long entries = hitLog == null ? 0 : hitLog.entries();
    long bytes = hitLog == null ? 0 : hitLog.bytes();
    BucketPages pages = buckets.pages();
    entries += pages == null ? 0 : pages.entries();
    for (BucketCounts bucket : buckets.unpaged()) {
      entries += bucket.size();
      bytes += bucket.bytes();
    }
    BucketCounts total = buckets.find(WindowLevel.ALL, 0);
    return new MetricStats(
        hits, total == null ? 0 : total.size(), entries, prunedEver(), bytes, diskBytes());
  }

  /** Switches from exact counts to heavy hitters, and leaves the buckets as they are. */
  void swapWhenFull(HeavyHittersStrategy to, EventLog events) {
    events.strategySwapped(namespace, name, strategy.name(), to.name());
    setStrategy(to);
    openWindows = new OpenWindows();
    cursor.drop();
  }

  /**
   * Switches to another strategy, converting the counts with {@link StrategySwap}.
   *
   * @param watermarkMillis the highest event time seen; the new strategy counts everything later
   * @param whenFull whether the metric had that option, so that it may have exact buckets
   */
  void swap(Strategy to, long watermarkMillis, boolean whenFull, EventLog events) {
    Strategy from = strategy;
    if (to.equals(from)) {
      return;
    }
    HitLog oldLog = log;
    HitLog oldSlidingLog = log();
    setStrategy(to);
    openWindows = new OpenWindows();
    invalidations++;
    cursor.drop();
    events.strategySwapped(namespace, name, from.name(), to.name());
    pruned += oldLog == null ? 0 : oldLog.pruned();
    StrategySwap swap = new StrategySwap(from, to, buckets, keys);
    long freshMillis = watermarkMillis == Long.MIN_VALUE ? Long.MIN_VALUE : watermarkMillis + 1;
    if (from instanceof HeavyHittersStrategy
        && history.has(Feature.LAZY_SKETCH_SWAPS)
        && (to.convertsAllBucketsOf(from) || (whenFull && to.convertsLazily()))) {
      swap.convertOpenSketches(freshMillis);
      hasGaps |= to.usesSlots();
      return;
    }
    if (log != null && !slides && oldLog != null) {
      oldLog.forEachHit(log::add);
    } else if (log != null
        && slides
        && from.isExact()
        && history.has(Feature.STRICT_QUOTAS)
        && quotaSpanMillis > 0) {
      swap.addBucketsAsHits(log, quotaSpanMillis, watermarkMillis);
    }
    since = swap.convert(oldSlidingLog, log(), since, freshMillis);
    if (swap.beginsAfresh()) {
      events.strategyReset(namespace, name, to.name());
    }
  }
}
