package org.tallyring.shardserver.engine;

import java.util.List;

/**
 * The sizes and lifetime counters of one namespace in one range.
 *
 * @param watermarkMillis {@link Long#MIN_VALUE} for none
 * @param eventIdDiskBytes -1 without event ids
 */
public record NamespaceReport(
    String name,
    long keys,
    long watermarkMillis,
    long eventIdDiskBytes,
    List<MetricSummary> summaries,
    List<MetricCounters> counters) {}
