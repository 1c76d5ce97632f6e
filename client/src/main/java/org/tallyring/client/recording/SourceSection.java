package org.tallyring.client.recording;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.tallyring.proto.v1.MetricPosition;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.proto.v1.SourcePosition;

/**
 * A part of a source, with the position that each range had counted when the cluster was queried.
 */
public final class SourceSection {

  /** Sentinel position: nothing was counted. */
  public static final long NOTHING = -1;

  private final SourcePart identity;

  /** By range, the highest position of any metric. */
  private final long[] highest;

  /** By range, the position of a metric that is not in {@link #byMetric}. */
  private final long[] ofOtherMetrics;

  private final Map<String, long[]> byMetric = new HashMap<>();

  /** By metric, the highest position that it shares with other metrics. */
  private final Map<String, Long> shared = new HashMap<>();

  /**
   * A part whose positions hold for all metrics.
   *
   * @param positions for each range the highest position that it has applied, or {@link #NOTHING}
   * @param namespaceUid the namespace that has applied them
   */
  public SourceSection(String source, String part, long[] positions, long namespaceUid) {
    identity =
        SourcePart.newBuilder()
            .setSource(source)
            .setPart(part)
            .setNamespaceUid(namespaceUid)
            .build();
    highest = positions.clone();
    ofOtherMetrics = highest;
  }

  /**
   * A part as the cluster reports it.
   *
   * @param identity identifies the part in batches; it has no base position
   */
  public SourceSection(SourcePart identity, int ranges, List<SourcePosition> positions) {
    this.identity = identity;
    highest = new long[ranges];
    Arrays.fill(highest, NOTHING);
    ofOtherMetrics = highest.clone();
    for (SourcePosition position : positions) {
      highest[position.getRangeId()] = position.getPosition();
      if (position.getByMetricCount() == 0) {
        ofOtherMetrics[position.getRangeId()] = position.getPosition();
      }
    }
    for (SourcePosition position : positions) {
      for (MetricPosition metric : position.getByMetricList()) {
        long[] byRange =
            byMetric.computeIfAbsent(metric.getMetric(), absent -> ofOtherMetrics.clone());
        byRange[position.getRangeId()] = metric.getPosition();
        if (metric.hasSharedPosition()) {
          shared.merge(metric.getMetric(), metric.getSharedPosition(), Math::max);
        }
      }
    }
  }

  /** The same part for rows whose times are not compared. Only the shards skip its duplicates. */
  public SourceSection withAssignedTimes() {
    return new SourceSection(
        identity.toBuilder().setAssignedTimes(true).build(), highest.length, List.of());
  }

  SourcePart identity() {
    return identity;
  }

  int rangeCount() {
    return highest.length;
  }

  /** Whether a row can be skipped: if it is counted, or during an undo, if it is not. */
  boolean isCounted(int range, String metric, long position) {
    boolean counted = position <= positions(metric)[range];
    return counted != identity.getUndo();
  }

  long countedIn(int range, String metric) {
    return range < highest.length ? positions(metric)[range] : NOTHING;
  }

  private long[] positions(String metric) {
    return byMetric.getOrDefault(metric, ofOtherMetrics);
  }

  /**
   * The position up to which every range has counted some metric; {@link #NOTHING} if a range has
   * none.
   */
  public long countedEverywhere() {
    return Arrays.stream(highest).min().orElse(NOTHING);
  }

  /**
   * The position up to which every range has counted a metric; {@link #NOTHING} if a range has
   * none.
   */
  public long countedEverywhere(String metric) {
    return Arrays.stream(positions(metric)).min().orElse(NOTHING);
  }

  /** Whether any range has a position for a metric. */
  public boolean hasCounted(String metric) {
    return Arrays.stream(positions(metric)).anyMatch(position -> position != NOTHING);
  }

  /** Whether a position that may have been stored for another metric covers a row. */
  public boolean isShared(String metric, long position) {
    long limit = shared.getOrDefault(metric, NOTHING);
    for (long ofRange : ofOtherMetrics) {
      limit = Math.max(limit, ofRange);
    }
    return position <= limit;
  }
}
