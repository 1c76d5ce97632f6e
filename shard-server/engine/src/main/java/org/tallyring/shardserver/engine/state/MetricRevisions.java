package org.tallyring.shardserver.engine.state;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.counts.BucketCounts;
import org.tallyring.shardserver.engine.event.EventLog;
import org.tallyring.shardserver.engine.key.KeyTable;

/**
 * Tracks the changes that make results of a metric stale: increments for the views that follow it,
 * and corrections of final windows for caches and watchers.
 */
public final class MetricRevisions {

  private final String namespace;
  private final String name;

  /** Changes the {@link CountsVersion} on a swap or a deletion. Not stored in snapshots. */
  private int invalidations;

  /** Null unless a view follows this metric. */
  private @Nullable ChangeLog changes;

  private long lateCorrections;
  private long lastLateBatch;

  MetricRevisions(String namespace, String name) {
    this.namespace = namespace;
    this.name = name;
  }

  ChangeLog.Position follow(KeyTable keys) {
    if (changes == null) {
      changes = new ChangeLog();
    }
    return changes.position(keys.size());
  }

  @Nullable ChangeLog changes() {
    return changes;
  }

  /** Logs rows for the views, and drops the views if the log rejects them. */
  void append(RowBlock rows, int from, int to) {
    if (changes != null && !changes.append(rows, from, to)) {
      dropViews();
    }
  }

  /** Required after any change of counts that is not an increment. */
  void dropViews() {
    if (changes != null) {
      changes.close();
      changes = null;
    }
  }

  public int invalidations() {
    return invalidations;
  }

  public void restoreInvalidations(int restored) {
    invalidations = restored;
  }

  /** Changes the {@link CountsVersion} of every interval. */
  void invalidateVersions() {
    invalidations++;
  }

  /** Makes aggregators drop their cached results of final windows. */
  void invalidateResults() {
    dropViews();
    lateCorrections++;
    invalidations++;
  }

  /** The number of corrections of final windows. */
  public long lateCorrections() {
    return lateCorrections;
  }

  void restoreCorrections(long restoredCorrections) {
    lateCorrections = restoredCorrections;
  }

  /** Marks a bucket as changed by a batch, and emits an event if it is a final window. */
  void revise(
      BucketCounts bucket, long batch, long nowMillis, long latenessMillis, EventLog events) {
    if (bucket.touch(batch, nowMillis, latenessMillis) && bucket.level().isWindow()) {
      events.windowCorrected(namespace, name, bucket.interval(), bucket.revision());
    }
  }

  /**
   * Counts a correction if hits fall into final spans. A sliding window has no buckets to detect
   * it.
   */
  public void noteLateHits(long batch, long finalBeforeMillis, RowBlock rows, int from, int to) {
    for (int i = from; i < to; i++) {
      if (rows.timesMillis[i] < finalBeforeMillis) {
        noteCorrection(batch);
      }
    }
  }

  /** Counts at most one correction per batch. */
  void noteCorrection(long batch) {
    if (lastLateBatch != batch) {
      lastLateBatch = batch;
      lateCorrections++;
    }
  }
}
