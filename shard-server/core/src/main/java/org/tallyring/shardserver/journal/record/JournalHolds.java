package org.tallyring.shardserver.journal.record;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.tallyring.proto.internal.v1.JournalHold;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.ArchiveHold;
import org.tallyring.proto.v1.ListHoldsResponse;

/**
 * Pure functions on the segments that a range record retains for archives. Every update is
 * idempotent.
 */
public final class JournalHolds {

  /** The most archives of a cluster. */
  public static final int MAX_HOLDS = 32;

  /** Bounds the disk, and the size of the record. */
  private static final int MAX_SEGMENTS = 1_000;

  /** How long an expired hold stays in the record, so that alerts outlast a weekend. */
  private static final long REPORTED_MILLIS = Duration.ofDays(3).toMillis();

  private static final long NO_SEGMENT = Long.MAX_VALUE;

  private JournalHolds() {}

  /** Sets a hold if there is room, or removes it if it has no retention. */
  public static RangeRecord with(RangeRecord range, String archive, JournalHold hold) {
    RangeRecord.Builder changed = range.toBuilder().removeHolds(archive);
    if (hold.getRetentionMillis() == 0) {
      return changed.build();
    }
    if (changed.getHoldsCount() >= MAX_HOLDS) {
      Maps.filterValues(range.getHoldsMap(), JournalHolds::isExpired)
          .keySet()
          .forEach(changed::removeHolds);
    }
    return (changed.getHoldsCount() < MAX_HOLDS ? changed.putHolds(archive, hold) : changed)
        .build();
  }

  /** Releases the segments of the holds that have expired, and later removes those holds. */
  public static RangeRecord expire(RangeRecord range, long nowMillis) {
    RangeRecord.Builder changed = range.toBuilder();
    range
        .getHoldsMap()
        .forEach((archive, hold) -> {
          if (nowMillis - hold.getSinceMillis() >= hold.getRetentionMillis() + REPORTED_MILLIS) {
            changed.removeHolds(archive);
          } else if (lag(range, hold, nowMillis) >= 1) {
            changed.putHolds(
                archive, hold.toBuilder().setSegment(NO_SEGMENT).setLapsed(true).build());
          }
        });
    return changed.build();
  }

  /** Lists each archive with the hold of which it has used most. */
  public static ListHoldsResponse list(List<RangeRecord> ranges, long nowMillis) {
    Map<String, Double> most = new HashMap<>();
    Map<String, ArchiveHold> holds = new TreeMap<>();
    for (RangeRecord range : ranges) {
      range
          .getHoldsMap()
          .forEach((archive, hold) -> {
            double used = used(range, hold, nowMillis);
            if (used >= most.merge(archive, used, Math::max)) {
              holds.put(
                  archive,
                  ArchiveHold.newBuilder()
                      .setArchive(archive)
                      .setNamespace(hold.getNamespace())
                      .setSinceMillis(hold.getSinceMillis())
                      .setRetentionMillis(hold.getRetentionMillis())
                      .setLapsed(used >= 1)
                      .build());
            }
          });
    }
    return ListHoldsResponse.newBuilder().addAllHolds(holds.values()).build();
  }

  /** Whether a hold retains nothing, and remains only to be reported. */
  public static boolean isExpired(JournalHold hold) {
    return hold.getSegment() == NO_SEGMENT;
  }

  /** The share of its time or segments that a hold has used; at least 1 if it has lapsed. */
  public static double used(RangeRecord range, JournalHold hold, long nowMillis) {
    return Math.max(hold.getLapsed() ? 1 : 0, lag(range, hold, nowMillis));
  }

  private static double lag(RangeRecord range, JournalHold hold, long nowMillis) {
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
        .orElse(NO_SEGMENT);
  }
}
