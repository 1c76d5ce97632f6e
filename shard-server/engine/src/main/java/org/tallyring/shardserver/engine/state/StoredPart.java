package org.tallyring.shardserver.engine.state;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.topology.window.Interval;

/**
 * A part of a history file, and the state that is lost if it cannot be read.
 *
 * @param length in bytes; 0 for the whole file
 * @param metric empty for event ids
 * @param labelled whether the part holds counts by label
 * @param bucket the interval of the counts; null for event ids
 * @param newestTick the tick of the newest event id
 */
public record StoredPart(
    long file,
    long offset,
    int length,
    long namespaceUid,
    String namespace,
    String metric,
    boolean labelled,
    @Nullable Interval bucket,
    int newestTick) {

  /** For event ids, the time before which all of them were accepted. */
  public long acceptedBeforeMillis() {
    return (newestTick + 1L) * EventIdTable.TICK_MILLIS;
  }
}
