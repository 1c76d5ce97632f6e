package org.tallyring.shardserver.engine.apply;

import org.jspecify.annotations.Nullable;
import org.tallyring.topology.window.Interval;

/**
 * A part of a history file, and the state that is lost if it cannot be read.
 *
 * @param length in bytes; 0 for the whole file
 * @param namespace empty for request ids
 * @param metric empty for a record and for ids
 * @param labelled whether the part holds only counts by label
 * @param bucket the interval of a layer; otherwise null
 * @param endMillis for ids, the time before which all of them were accepted; for an archive, the
 *     time by which the lost buckets end
 */
public record StoredPart(
    Kind kind,
    long file,
    long offset,
    int length,
    long namespaceUid,
    String namespace,
    String metric,
    boolean labelled,
    @Nullable Interval bucket,
    long endMillis) {

  /**
   * The contents of a part. A discard can need those of the earlier kinds, so it handles them
   * first.
   */
  public enum Kind {
    RECORD,
    ARCHIVE,
    LAYER,
    EVENT_IDS,
    REQUEST_IDS
  }
}
