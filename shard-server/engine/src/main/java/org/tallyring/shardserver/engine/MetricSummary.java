package org.tallyring.shardserver.engine;

import org.tallyring.shardserver.engine.state.MetricStats;

/**
 * Statistics of one metric in one range, for operators.
 *
 * @param strategy the name of the metric's current strategy
 */
public record MetricSummary(String namespace, String metric, String strategy, MetricStats stats) {}
