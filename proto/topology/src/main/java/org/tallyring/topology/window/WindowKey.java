package org.tallyring.topology.window;

/**
 * Identifies one window of one metric.
 *
 * @param namespaceUid the namespace's uid, which changes if it is deleted and created again
 * @param metric the metric's name
 * @param level the window's level
 * @param startMillis the window's start in epoch milliseconds; 0 for all time
 */
public record WindowKey(long namespaceUid, String metric, WindowLevel level, long startMillis) {}
