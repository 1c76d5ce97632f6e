package org.tallyring.shardserver.engine.state;

/**
 * Statistics of one metric in one range.
 *
 * @param hits the total number of increments applied
 * @param keys keys with an all-time count
 * @param entries counts in buckets, and hits of a sliding window
 * @param pruned the total number of dropped entries: hits past the horizon, and evicted heavy
 *     hitters
 * @param bytes the approximate heap size of counts, hits and labels, excluding keys
 * @param diskBytes the size of its counts in history files, per replica
 */
public record MetricStats(
    long hits, long keys, long entries, long pruned, long bytes, long diskBytes) {

  public MetricStats plusBytes(long moreHeap, long moreDisk) {
    return new MetricStats(hits, keys, entries, pruned, bytes + moreHeap, diskBytes + moreDisk);
  }
}
