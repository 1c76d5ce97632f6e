package org.tallyring.shardserver.engine.state;

/**
 * Lifetime counters of one metric in one range, across all owners. They never decrease, and are
 * cheap to read.
 *
 * @param hits increments applied
 * @param pruned entries dropped: hits past the horizon, and keys that were not heavy hitters
 * @param lateIncrements increments that arrived after their hour was final
 * @param beyondRetention increments that were too old for at least one bucket
 */
public record MetricCounters(
    long namespaceUid,
    String namespace,
    String metric,
    long hits,
    long pruned,
    long lateIncrements,
    long beyondRetention) {}
