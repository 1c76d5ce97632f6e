package org.tallyring.shardserver.ranking;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.LateCorrections;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.internal.v1.RankingFloor;
import org.tallyring.proto.window.Windows;
import org.tallyring.shardserver.engine.heap.Ranking;
import org.tallyring.shardserver.engine.query.PublishedRanking;
import org.tallyring.shardserver.engine.query.PublishedRankings;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.topology.window.RankingKey;
import org.tallyring.topology.window.WindowKey;

/** Converts rankings to and from the messages between shards and aggregators. */
final class RankingMessages {

  private RankingMessages() {}

  /** Parses a collector's floors, skipping those without a positive count or a known window. */
  static RankingFloors floors(List<RankingFloor> floors, @Nullable Set<RankingKey> selected) {
    Map<WindowKey, Long> byWindow = new HashMap<>();
    for (RankingFloor floor : floors) {
      if (floor.getCount() > 0) {
        Windows.level(floor.getWindow())
            .ifPresent(level ->
                byWindow.put(
                    new WindowKey(
                        floor.getNamespaceUid(), floor.getMetric(), level, floor.getStartMillis()),
                    floor.getCount()));
      }
    }
    return new RankingFloors(byWindow, selected);
  }

  /**
   * Builds a range's changes since version {@code known}; all rankings if that is null or from
   * another epoch.
   */
  static CollectedRange collected(
      int rangeId, long epoch, PublishedRankings rankings, @Nullable RangeVersion known) {
    CollectedRange.Builder range =
        CollectedRange.newBuilder()
            .setVersion(
                RangeVersion.newBuilder()
                    .setRangeId(rangeId)
                    .setEpoch(epoch)
                    .setVersion(rankings.version()))
            .setPublishedAtMillis(rankings.publishedAtMillis());
    long since = known != null && known.getEpoch() == epoch ? known.getVersion() : 0;
    if (since < rankings.oldestBase()) {
      range.setReplacesKnown(true);
      since = 0;
    }
    for (PublishedRanking changed : rankings.changedSince(since)) {
      RangeRanking.Builder ranking =
          ranking(changed.window(), changed.ranking()).setRangeId(rangeId);
      if (changed.floor() != RankingFloors.NONE) {
        ranking.setFloor(changed.floor());
      }
      changed.total().ifPresent(ranking::setTotal);
      range.addRankings(ranking);
    }
    rankings
        .lateCorrections()
        .forEach(late ->
            range.addLateCorrections(
                LateCorrections.newBuilder()
                    .setNamespaceUid(late.namespaceUid())
                    .setMetric(late.metric())
                    .setBatches(late.batches())));
    return range.build();
  }

  /** Converts a ranking. The caller sets the range id. */
  private static RangeRanking.Builder ranking(WindowKey window, Ranking ranking) {
    RangeRanking.Builder message =
        RangeRanking.newBuilder()
            .setNamespaceUid(window.namespaceUid())
            .setMetric(window.metric())
            .setWindow(Windows.window(window.level()))
            .setStartMillis(window.startMillis())
            .setRevision(ranking.revision());
    QualityMessages.write(ranking.quality(), message::setQuality);
    ByteString.Output keys = ByteString.newOutput();
    for (int i = 0; i < ranking.size(); i++) {
      byte[] key = ranking.key(i);
      keys.write(key, 0, key.length);
      message.addKeyLengths(key.length).addCounts(ranking.count(i));
    }
    return message.setKeys(keys.toByteString());
  }
}
