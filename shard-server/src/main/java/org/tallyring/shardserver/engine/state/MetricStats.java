package org.tallyring.shardserver.engine.state;

/**
 * What a metric has counted and holds in one range.
 *
 * @param hits increments applied, ever
 * @param keys keys with a count over all time
 * @param entries counts in buckets, and hits of a sliding window
 * @param pruned entries dropped, ever: hits past the horizon, and keys that were no heavy hitters
 * @param bytes what counts, hits and labels take in memory, about, without the keys
 * @param diskBytes the size of its counts in history files, per replica
 */
public record MetricStats(
    long hits, long keys, long entries, long pruned, long bytes, long diskBytes) {

  /** With more bytes on the heap and on disk. */
  public MetricStats plusBytes(long moreHeap, long moreDisk) {
    return new MetricStats(hits, keys, entries, pruned, bytes + moreHeap, diskBytes + moreDisk);
  }
}
