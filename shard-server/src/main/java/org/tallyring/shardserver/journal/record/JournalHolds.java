package org.tallyring.shardserver.journal.record;

import com.google.common.collect.Maps;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;

/**
 * Pure functions on the segments that a range record retains for archives. Every update is
 * idempotent.
 */
public final class JournalHolds {

  /** The most archives of a cluster. */
  public static final int MAX_HOLDS = 32;

  /** Bounds the disk, and the size of the record. */
  private static final int MAX_SEGMENTS = 1_000;

  private JournalHolds() {}

  /** Sets a hold if there is room, or removes it if it has no retention. */
  public static RangeRecord with(RangeRecord range, String archive, JournalHold hold) {
    RangeRecord.Builder changed = range.toBuilder().removeHolds(archive);
    return (hold.getRetentionMillis() == 0 || changed.getHoldsCount() >= MAX_HOLDS
            ? changed
            : changed.putHolds(archive, hold))
        .build();
  }

  public static RangeRecord withoutExpired(RangeRecord range, long nowMillis) {
    return range.toBuilder()
        .clearHolds()
        .putAllHolds(
            Maps.filterValues(range.getHoldsMap(), hold -> used(range, hold, nowMillis) < 1))
        .build();
  }

  /** The share of its time or segments that a hold has used. It expires at 1. */
  public static double used(RangeRecord range, JournalHold hold, long nowMillis) {
    long segments =
        range.getSegmentsList().stream()
            .filter(segment -> segment.getBegunAtMillis() > hold.getSinceMillis())
            .count();
    return Math.max(
        (double) (nowMillis - hold.getSinceMillis()) / hold.getRetentionMillis(),
        (double) segments / MAX_SEGMENTS);
  }

  static long firstSegment(RangeRecord range) {
    return range.getHoldsMap().values().stream()
        .mapToLong(JournalHold::getSegment)
        .min()
        .orElse(Long.MAX_VALUE);
  }
}
