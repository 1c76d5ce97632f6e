package org.tallyring.aggregator.collect;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.aggregator.merge.RankedCounts;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.LateCorrections;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;

/**
 * The open windows of one range, as its owner published them. Immutable.
 *
 * @param shardId the publishing owner; empty once that shard no longer owns the range
 * @param version the range id, the owner's epoch and the publication number
 * @param publishedAtMillis the publication time, in epoch milliseconds
 * @param confirmedAtNanos when the owner last confirmed this as its latest publication, on the
 *     local monotonic clock
 * @param completeAtNanos when this was last known to equal a full publication, without leftovers
 * @param rankings the rankings of the open windows
 * @param nothing the empty part returned for a window without counts
 * @param lateCorrections the number of corrections to final windows, by metric
 * @param covered for a ranking that is known to be current, the {@code metrics_revisions} of its
 *     namespace; otherwise {@link #NOT_COVERED}
 */
record RangePublication(
    String shardId,
    RangeVersion version,
    long publishedAtMillis,
    long confirmedAtNanos,
    long completeAtNanos,
    Map<WindowKey, RangePart> rankings,
    RangePart nothing,
    Map<Metric, Long> lateCorrections,
    ToLongFunction<RankingKey> covered) {

  static final long NOT_COVERED = -1;

  record Metric(long namespaceUid, String name) {}

  /** Creates a publication from a full collection response. */
  static RangePublication complete(
      String shardId, CollectedRange collected, ToLongFunction<RankingKey> covered, long nowNanos) {
    return new RangePublication(
        shardId,
        collected.getVersion(),
        collected.getPublishedAtMillis(),
        nowNanos,
        nowNanos,
        with(Map.of(), collected),
        new RangePart(
            collected.getVersion().getRangeId(),
            collected.getVersion().getEpoch(),
            0,
            RankedCounts.EMPTY,
            RangePart.NO_FLOOR,
            OptionalLong.of(0)),
        corrections(collected),
        covered);
  }

  /** Returns a copy with a delta from the same owner applied. */
  RangePublication changed(
      CollectedRange collected, ToLongFunction<RankingKey> covered, long nowNanos) {
    boolean complete =
        completeAtNanos == confirmedAtNanos && version.equals(collected.getVersion());
    return new RangePublication(
        shardId,
        collected.getVersion(),
        collected.getPublishedAtMillis(),
        nowNanos,
        complete ? nowNanos : completeAtNanos,
        with(rankings, collected),
        nothing,
        corrections(collected),
        covered);
  }

  /** Returns a copy marking that the publishing shard no longer owns the range. */
  RangePublication withoutOwner() {
    return new RangePublication(
        "",
        version,
        publishedAtMillis,
        confirmedAtNanos,
        completeAtNanos,
        rankings,
        nothing,
        lateCorrections,
        covered);
  }

  /** Whether this has the current state of a ranking, and of its metric's late corrections. */
  boolean covers(RankingKey key) {
    return covered.applyAsLong(key) != NOT_COVERED;
  }

  long epoch() {
    return version.getEpoch();
  }

  /** The range's part of a window's ranking; the same object as long as it has not changed. */
  RangePart part(WindowKey window) {
    return rankings.getOrDefault(window, nothing);
  }

  private static Map<WindowKey, RangePart> with(
      Map<WindowKey, RangePart> rankings, CollectedRange collected) {
    List<RangeRanking> changes = collected.getRankingsList();
    if (changes.isEmpty()) {
      return rankings;
    }
    Map<WindowKey, RangePart> merged = new HashMap<>(rankings);
    for (RangeRanking change : changes) {
      Windows.level(change.getWindow())
          .ifPresent(level ->
              merged.put(
                  new WindowKey(
                      change.getNamespaceUid(), change.getMetric(), level, change.getStartMillis()),
                  part(
                      collected.getVersion().getRangeId(),
                      collected.getVersion().getEpoch(),
                      change)));
    }
    return Map.copyOf(merged);
  }

  /**
   * Decodes a received ranking.
   *
   * @throws IllegalArgumentException if the ranking's columns are corrupt
   */
  private static RangePart part(int rangeId, long epoch, RangeRanking received) {
    return new RangePart(
        rangeId,
        epoch,
        received.getRevision(),
        ranking(received),
        received.hasFloor() ? received.getFloor() : RangePart.NO_FLOOR,
        received.hasTotal() ? OptionalLong.of(received.getTotal()) : OptionalLong.empty());
  }

  private static RankedCounts ranking(RangeRanking received) {
    RankedCounts ranking =
        RankedCounts.of(
            received.getKeys().toByteArray(),
            received.getKeyLengthsList(),
            received.getCountsList());
    return ranking.with(ReceivedQuality.of(received.getQuality()));
  }

  /**
   * Every publication carries all the counters that it covers. They are replaced, not merged, so
   * that a deleted metric's counter is dropped.
   */
  private static Map<Metric, Long> corrections(CollectedRange collected) {
    return collected.getLateCorrectionsList().stream()
        .collect(
            Collectors.toUnmodifiableMap(
                late -> new Metric(late.getNamespaceUid(), late.getMetric()),
                LateCorrections::getBatches));
  }
}
