package org.tallyring.shardserver.engine.snapshot;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.tallyring.topology.window.WindowLevel;

/**
 * One difference between a stored and a replayed state.
 *
 * @param what the kind of difference, such as {@code count}
 * @param namespace the namespace's name; empty for range-wide state
 * @param metric the metric's name; empty if not applicable
 * @param key the key or the producer session id; empty if not applicable
 * @param level the window level of a count; null if not applicable
 * @param startMillis the window's start
 * @param stored the value in the stored state; 0 if absent
 * @param replayed the value in the replayed state; 0 if absent
 */
public record StateDifference(
    String what,
    String namespace,
    String metric,
    ByteString key,
    @Nullable WindowLevel level,
    long startMillis,
    long stored,
    long replayed) {}
