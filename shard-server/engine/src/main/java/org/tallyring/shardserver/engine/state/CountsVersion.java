package org.tallyring.shardserver.engine.state;

/**
 * Identifies one state of an interval's counts within a process, so that caches can tell when the
 * counts have changed.
 *
 * @param buckets the number of buckets in the interval
 * @param lastBatch the number of the last batch that added to one of them
 * @param swaps the number of strategy swaps, each of which may change counts or their accuracy
 */
public record CountsVersion(int buckets, long lastBatch, int swaps) {}
