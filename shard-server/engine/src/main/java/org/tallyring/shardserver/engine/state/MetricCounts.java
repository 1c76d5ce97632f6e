package org.tallyring.shardserver.engine.state;

import static org.tallyring.shardserver.engine.slot.CountQuality.NOTHING_MISSING;

import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.ValueRule;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.bucket.StateSize;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.LabelSetStore;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.layer.Deletions;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.slot.CountQuality;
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
 * through {@link #reads}, and increments through {@link #writer}.
 *
 * <p>All strategies except the sliding window count in buckets of every level, and differ in what a
 * bucket holds. A sliding window has only the all-time bucket and a {@link HitLog}. It serves the
 * other levels by summing hits, back to its horizon.
 */
public final class MetricCounts {

  /** The heap size of a metric without buckets. */
  private static final int EMPTY_BYTES = 1_400;

  private final String namespace;
  private final String name;
  private final KeyTable keys;
  private final MetricBuckets buckets;
  private final MetricReads reads;
  private final MetricWriter writer;
  private final MetricRevisions revisions;
  private final History history;
  private Strategy strategy;

  // Cached from the strategy, so that exact increments and their rules make no megamorphic call.
  private boolean exact;
  private boolean slides;
  private BucketWidth bucketWidth;

  /** Null unless the strategy has a horizon. */
  private @Nullable HitLog log;

  private CountedSince since = CountedSince.COMPLETE;

  /** Whether buckets were discarded, here or in the counts by label. */
  private boolean hasGaps;

  /** See {@link #quotaSpanMillis}. */
  private long quotaSpanMillis;

  /** See {@link #quotaDatesMillis}. */
  private long quotaDatesMillis;

  /** The metric whose counts by label this object holds; otherwise {@code this}. */
  private MetricCounts primary = this;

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
    this.revisions = new MetricRevisions(namespace, name);
    this.writer = new MetricWriter(this, buckets, keys, history);
    this.reads = new MetricReads(this, buckets, keys);
    setStrategy(strategy);
  }

  private void setStrategy(Strategy newStrategy) {
    revisions.dropViews();
    strategy = newStrategy;
    exact = newStrategy.isExact();
    bucketWidth = newStrategy.bucketWidth().in(buckets.width().calendar());
    log = primary == this ? newStrategy.newLog(history::format) : null;
    if (log != null) {
      log.limitBy(history.time());
    }
    slides = log != null && !(newStrategy instanceof FixedWindowStrategy);
  }

  String namespace() {
    return namespace;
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

  public MetricWriter writer() {
    return writer;
  }

  public MetricRevisions revisions() {
    return revisions;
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

  /**
   * The longest period between dates that a quota has read, whose days and months stay on the heap.
   */
  public long quotaDatesMillis() {
    return quotaDatesMillis;
  }

  public void noteQuotaDates(long millis) {
    quotaDatesMillis = Math.max(quotaDatesMillis, millis);
  }

  /** Logs increments from now on, for as long as the result is reachable. */
  public ChangeLog.Position follow() {
    return revisions.follow(keys);
  }

  boolean isExact() {
    return exact;
  }

  boolean slides() {
    return slides;
  }

  public void restoreStrategy(CountedSince restoredSince, long restoredHits, long restoredPruned) {
    since = restoredSince;
    writer.restoreHits(restoredHits, restoredPruned);
  }

  /** Records that hits before the horizon may be missing, which a later swap must report. */
  public void noteOlderHitsMissing() {
    since = since.with(NOTHING_MISSING, Objects.requireNonNull(log).floorMillis());
  }

  public void restore(long restoredCorrections, long restoredLate, long restoredBeyond) {
    revisions.restoreCorrections(restoredCorrections);
    writer.restoreLate(restoredLate, restoredBeyond);
  }

  /** The finest resolution that queries can use. */
  public BucketWidth bucketWidth() {
    return bucketWidth;
  }

  /** See {@link MetricBuckets#freeze}. */
  public void freeze(
      ToLongFunction<WindowLevel> cutoffs, History history, @Nullable LabelSetStore sets) {
    buckets.flushing().freeze(cutoffs, history, sets);
    if (sets == null) {
      writer.dropCursor();
    } else {
      // The writer would pin the pages of the frozen heads.
      writer.reset();
    }
  }

  /** See {@link MetricBuckets#pageOut}. */
  public void pageOut(ToLongFunction<WindowLevel> cutoffs) {
    if (buckets.pageOut(cutoffs)) {
      writer.dropCursor();
      // A page has no batch numbers, so the version could otherwise return to an earlier one.
      revisions.invalidateVersions();
    }
  }

  /** See {@link MetricBuckets#remove}. */
  public void remove(BitSet slots, BitSet keySlots, Deletions deletions) {
    buckets.remove(slots, keySlots, deletions);
    writer.keysDeleted(slots);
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
  public void revise(
      long batch, KeySelection deleted, long nowMillis, long latenessMillis, EventLog events) {
    buckets.update(bucket -> {
      bucket.removeKeys(deleted.matches());
      if (bucket.level() == WindowLevel.ALL || bucket.startMillis() < deleted.beforeMillis()) {
        revisions.revise(bucket, batch, nowMillis, latenessMillis, events);
      }
    });
    revisions.invalidateResults();
  }

  /** Marks this object as the counts by label of a metric. */
  void setPrimary(MetricCounts metric, LabelSets sets) {
    primary = metric;
    log = null;
    writer.useLabelSets(sets);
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
  public void discard(WindowLevel level, long startMillis) {
    BucketCounts bucket = buckets.find(level, startMillis);
    if (bucket != null) {
      bucket.clear();
      writer.reset();
    }
  }

  /** Drops the buckets that end by a time, because some of them cannot be read. */
  public void discardUntil(long endMillis) {
    buckets.dropUntil(endMillis);
    writer.reset();
    since = since.with(NOTHING_MISSING, endMillis);
    noteGaps();
    revisions.invalidateResults();
  }

  /**
   * Gives a bucket a permanent error bound, because its counts or its counts by label were
   * discarded.
   *
   * @param batch an unused batch number
   */
  public void markInexact(
      BucketCounts bucket,
      long maxError,
      long batch,
      long nowMillis,
      long latenessMillis,
      EventLog events) {
    noteGaps();
    bucket.inherit(CountQuality.withMaxError(maxError));
    revisions.revise(bucket, batch, nowMillis, latenessMillis, events);
    revisions.invalidateResults();
  }

  /** See {@link NamespaceRetention#rewind}. */
  void reopen(long timeMillis) {
    if (buckets.rewind(timeMillis)) {
      noteGaps();
    }
    since =
        new CountedSince(
            Math.min(since.totalMillis(), timeMillis), Math.min(since.windowsMillis(), timeMillis));
  }

  /** See {@link NamespaceRetention#lowerWatermark}. */
  void lowerWatermark(long timeMillis) {
    if (log != null && log.rewind(timeMillis) && slides) {
      since = since.with(NOTHING_MISSING, timeMillis);
    }
    writer.reset();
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

  /** Switches from exact counts to heavy hitters, and leaves the buckets as they are. */
  void swapWhenFull(HeavyHittersStrategy to, EventLog events) {
    events.strategySwapped(namespace, name, strategy.name(), to.name());
    setStrategy(to);
    writer.reset();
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
    writer.reset();
    revisions.invalidateVersions();
    events.strategySwapped(namespace, name, from.name(), to.name());
    writer.retireLog(oldLog);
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
