package org.tallyring.shardserver.engine.state;

import java.util.BitSet;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.namespace.Sampling;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.bucket.MetricBuckets;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.counts.OpenWindows;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.label.LabelSets;
import org.tallyring.shardserver.engine.layer.CellCursor;
import org.tallyring.shardserver.engine.layer.History;
import org.tallyring.shardserver.engine.layer.RunningTotal;
import org.tallyring.shardserver.engine.strategy.HeavyHittersStrategy;
import org.tallyring.shardserver.engine.strategy.HitLog;
import org.tallyring.shardserver.engine.strategy.Strategy;
import org.tallyring.shardserver.history.Feature;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/**
 * Adds increments to a metric's buckets and hits, and counts how many were applied, late or pruned.
 *
 * <p>It caches the current buckets and their pages. Code that removes or replaces buckets must call
 * {@link #dropCursor}, or {@link #reset} to release the pages too.
 */
public final class MetricWriter {

  private static final WindowLevel[] LEVELS = WindowLevel.values();

  private final MetricCounts metric;
  private final KeyTable keys;
  private final History history;
  private final BucketCursor cursor;
  private OpenWindows openWindows = new OpenWindows();

  /** Maps a slot of a head to its cell in the layers. */
  private IntToLongFunction cellOf = slot -> CellCursor.cellOf(slot, 0);

  private long hits;

  /** The number of pruned entries, excluding those of the current log. */
  private long pruned;

  private long lateIncrements;
  private long beyondRetention;
  private long decrementsUntilMillis;

  MetricWriter(MetricCounts metric, MetricBuckets buckets, KeyTable keys, History history) {
    this.metric = metric;
    this.keys = keys;
    this.history = history;
    this.cursor = new BucketCursor(buckets);
  }

  /** Makes the slots of rows refer to label sets instead of keys. */
  void useLabelSets(LabelSets sets) {
    cellOf = set -> CellCursor.cellOf(sets.keySlot(set), sets.combination(set));
  }

  /** Moves the cursor to the buckets that contain a time. */
  public void moveTo(long timeMillis) {
    cursor.moveTo(timeMillis, finestInBuckets());
  }

  /** A sliding window serves every level but all-time from its hits. */
  private WindowLevel finestInBuckets() {
    return metric.slides() ? WindowLevel.ALL : WindowLevel.MINUTE;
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
    if (bucket != null || !metric.slides()) {
      return bucket == null ? null : bucket.interval();
    }
    Interval window = metric.buckets().width().window(level, cursor.startMillis(level));
    return metric.reads().keeps(window) ? window : null;
  }

  /** The start of the cursor's base-resolution bucket. */
  public long finestStartMillis() {
    return cursor.startMillis(WindowLevel.MINUTE);
  }

  public long finestEndMillis() {
    return cursor.endMillis(WindowLevel.MINUTE);
  }

  /** Required after buckets have expired or been compressed. */
  void dropCursor() {
    cursor.drop();
  }

  /** Drops the cursor and the interleaved pages. */
  void reset() {
    cursor.drop();
    openWindows = new OpenWindows();
  }

  void keysDeleted(BitSet slots) {
    openWindows.keysDeleted(slots);
    cursor.drop();
  }

  /** See {@link OpenWindows#compact}. */
  void compact(long watermarkMillis) {
    openWindows.compact(watermarkMillis);
  }

  /**
   * Adds rows to the buckets that {@link #moveTo} selected.
   *
   * @param batch the batch's number in this process, increasing from 1
   * @param rows rows of this metric whose times lie in the cursor's base-resolution bucket
   */
  public void add(
      long batch,
      long acceptedAtMillis,
      long latenessMillis,
      RowBlock rows,
      int from,
      int to,
      EventLog events) {
    String namespace = metric.namespace();
    String name = metric.name();
    Strategy strategy = metric.strategy();
    boolean exact = metric.isExact();
    long prunedBefore = prunedEver();
    boolean corrects = false;
    boolean complete = true;
    long increments = rows.increments(from, to);
    hits += increments;
    noteDecrements(rows, from, to);
    metric.revisions().append(rows, from, to);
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
    HitLog hitLog = metric.retainedHits();
    for (int i = from; hitLog != null && i < to; i++) {
      hitLog.add(rows.slots[i], rows.timesMillis[i], rows.deltas[i]);
    }
    // A fixed window loses no count with its hits.
    if (prunedEver() > prunedBefore && (metric.slides() || hitLog == null)) {
      events.pruned(namespace, name, prunedEver() - prunedBefore);
    }
    if (corrects) {
      metric.revisions().noteCorrection(batch);
    }
    if (!complete && !Sampling.isDigitMetric(name)) {
      beyondRetention += increments;
    }
    WindowLevel hour = WindowLevel.HOUR;
    if (cursor.endMillis(hour) + latenessMillis <= acceptedAtMillis) {
      lateIncrements += increments;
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

  /** The total number of increments applied. */
  public long hits() {
    return hits;
  }

  /** The number of pruned entries, excluding those of the current log. */
  public long prunedBesideLog() {
    return pruned;
  }

  /** The total number of pruned entries. */
  public long prunedEver() {
    HitLog log = metric.retainedHits();
    return pruned + (log == null ? 0 : log.pruned());
  }

  /** Takes over the number of pruned entries from a log that a swap has replaced. */
  void retireLog(@Nullable HitLog oldLog) {
    pruned += oldLog == null ? 0 : oldLog.pruned();
  }

  void restoreHits(long restoredHits, long restoredPruned) {
    hits = restoredHits;
    pruned = restoredPruned;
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

  void restoreLate(long restoredLate, long restoredBeyond) {
    lateIncrements = restoredLate;
    beyondRetention = restoredBeyond;
  }
}
