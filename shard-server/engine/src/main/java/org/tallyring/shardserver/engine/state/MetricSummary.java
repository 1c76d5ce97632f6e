package org.tallyring.shardserver.engine.state;

/**
 * Statistics of one metric in one range, for operators.
 *
 * @param strategy the name of the metric's current strategy
 */
public record MetricSummary(String namespace, String metric, String strategy, MetricStats stats) {}
