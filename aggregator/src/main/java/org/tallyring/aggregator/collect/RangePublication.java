package org.tallyring.aggregator.collect;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.aggregator.merge.Ranking;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.LateCorrections;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.WindowKey;

/**
 * The open windows of one range, as its owner published them. Immutable.
 *
 * @param shardId the owner that published it; empty once that is the owner no more
 * @param version the range, the owner's epoch and its publication
 * @param publishedAtMillis when it was published, in milliseconds since 1970-01-01T00:00:00Z
 * @param confirmedAtNanos when the owner last said that this is its newest publication, on our own
 *     monotonic clock
 * @param completeAtNanos when the owner last sent all of it and not only what changed
 * @param rankings the rankings of the open windows
 * @param nothing what stands for a window without a ranking, in which nothing was counted
 * @param lateCorrections how often final windows were corrected
 */
record RangePublication(
    String shardId,
    RangeVersion version,
    long publishedAtMillis,
    long confirmedAtNanos,
    long completeAtNanos,
    Map<WindowKey, RangePart> rankings,
    RangePart nothing,
    Map<Metric, Long> lateCorrections) {

  /** A metric of a namespace. */
  record Metric(long namespaceUid, String name) {}

  /** What a range looks like from an answer that holds all of it. */
  static RangePublication complete(String shardId, CollectedRange collected, long nowNanos) {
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
            Ranking.EMPTY,
            RangePart.NO_FLOOR,
            OptionalLong.of(0)),
        corrections(collected));
  }

  /** This, with what the same owner says has changed since. */
  RangePublication changed(CollectedRange collected, long nowNanos) {
    return new RangePublication(
        shardId,
        collected.getVersion(),
        collected.getPublishedAtMillis(),
        nowNanos,
        completeAtNanos,
        with(rankings, collected),
        nothing,
        corrections(collected));
  }

  /** This, when its owner has given the range away. */
  RangePublication leftBehind() {
    return new RangePublication(
        "",
        version,
        publishedAtMillis,
        confirmedAtNanos,
        completeAtNanos,
        rankings,
        nothing,
        lateCorrections);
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
          .ifPresent(
              level ->
                  merged.put(
                      new WindowKey(
                          change.getNamespaceUid(),
                          change.getMetric(),
                          level,
                          change.getStartMillis()),
                      part(
                          collected.getVersion().getRangeId(),
                          collected.getVersion().getEpoch(),
                          change)));
    }
    return Map.copyOf(merged);
  }

  /**
   * What a range contributes, as received.
   *
   * @throws IllegalArgumentException if the ranking's columns are damaged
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

  private static Ranking ranking(RangeRanking received) {
    Ranking ranking =
        Ranking.of(
            received.getKeys().toByteArray(),
            received.getKeyLengthsList(),
            received.getCountsList());
    return ranking.with(QualityMessages.of(received.getQuality()));
  }

  /** Every publication has all counters. That of a deleted metric must not outlive it. */
  private static Map<Metric, Long> corrections(CollectedRange collected) {
    return collected.getLateCorrectionsList().stream()
        .collect(
            Collectors.toUnmodifiableMap(
                late -> new Metric(late.getNamespaceUid(), late.getMetric()),
                LateCorrections::getBatches));
  }
}
