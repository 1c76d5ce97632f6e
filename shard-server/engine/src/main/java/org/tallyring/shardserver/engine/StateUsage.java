package org.tallyring.shardserver.engine;

/**
 * The size of one kind of state of a namespace in one range.
 *
 * @param metric empty for state that the namespace's metrics share
 * @param diskBytes in history files, per replica
 */
public record StateUsage(String metric, StateKind kind, long heapBytes, long diskBytes) {}
