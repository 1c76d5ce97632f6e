package org.tallyring.load;

import org.jspecify.annotations.Nullable;

/**
 * The servers' cumulative resource usage since they started, as they report it.
 *
 * @param cpuNanos CPU time of all processes in nanoseconds; null if any does not report it
 * @param receivedBytes bytes of the messages received over the network; null if none reports it
 * @param journalBytes bytes appended to journals; null if none reports it
 */
public record ServerFigures(
    @Nullable Double cpuNanos, @Nullable Double receivedBytes, @Nullable Double journalBytes) {}
