package org.tallyring.shardserver.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.ownership.ShardRanges;

/** What aggregators merge to rankings of the cluster, from the ranges held here. */
final class RangeRankings {

  private static final Duration MOST_PATIENCE = Duration.ofSeconds(10);

  private final String shardId;
  private final ShardRanges ranges;

  private final InstantSource clock;

  /** While nothing happens nobody has to ask the ranges again. */
  private volatile @Nullable Quiet quiet;

  /**
   * The answer to a question after which nothing happened.
   *
   * @param latest the news before it
   */
  private record Quiet(long latest, CollectTopKRequest request, CollectTopKResponse response) {}

  RangeRankings(String shardId, ShardRanges ranges, InstantSource clock) {
    this.shardId = shardId;
    this.ranges = ranges;

    this.clock = clock;
  }

  /**
   * The rankings of the open windows, as far as the caller does not have them. While he has all he
   * is answered when something happens, or his patience ends.
   */
  CompletableFuture<CollectTopKResponse> collect(CollectTopKRequest request) {
    if (request.getPatienceMillis() == 0) {
      return present(request);
    }
    Duration patience = Duration.ofMillis(Integer.toUnsignedLong(request.getPatienceMillis()));
    // Listens before it looks, or would not hear of what happens in between.
    long latest = ranges.news().latest();
    CompletableFuture<Boolean> news =
        ranges.news().next(patience.compareTo(MOST_PATIENCE) > 0 ? MOST_PATIENCE : patience);
    Quiet before = quiet;
    return (before != null && before.latest() == latest && before.request().equals(request)
            ? CompletableFuture.completedFuture(before.response())
            : present(request))
        .thenCompose(
            response -> {
              if (knowsAll(request, response)) {
                return news.thenCompose(
                    told -> {
                      // In this order, or something could have happened before the present moment.
                      long now = clock.millis();
                      if (told
                          || ranges.news().latest() != latest
                          || !isOfSameMinute(response, now)) {
                        quiet = null;
                        return present(request);
                      }
                      quiet = new Quiet(latest, request, response);
                      return CompletableFuture.completedFuture(asOf(now, response));
                    });
              }
              news.complete(false);
              return CompletableFuture.completedFuture(response);
            });
  }

  /** With any minute a window may open that has counts already, of events that came ahead of it. */
  private static boolean isOfSameMinute(CollectTopKResponse response, long nowMillis) {
    long minute = MILLISECONDS.toMinutes(nowMillis);
    return response.getRangesList().stream()
        .allMatch(range -> MILLISECONDS.toMinutes(range.getPublishedAtMillis()) == minute);
  }

  /** The same rankings at a later moment. */
  private static CollectTopKResponse asOf(long nowMillis, CollectTopKResponse response) {
    CollectTopKResponse.Builder later = response.toBuilder();
    later.getRangesBuilderList().forEach(range -> range.setPublishedAtMillis(nowMillis));
    return later.build();
  }

  /**
   * Not by a set of versions: the first hash code of a message builds the descriptors of its file
   * and of all that it imports, for which a loop of a new process stands still for up to half a
   * second.
   */
  private static boolean knowsAll(CollectTopKRequest request, CollectTopKResponse response) {
    Map<Integer, RangeVersion> known = knownByRange(request);
    return response.getRangesCount() == request.getKnownCount()
        && response.getRangesList().stream()
            .map(CollectedRange::getVersion)
            .allMatch(version -> version.equals(known.get(version.getRangeId())));
  }

  private static Map<Integer, RangeVersion> knownByRange(CollectTopKRequest request) {
    Map<Integer, RangeVersion> known = new HashMap<>();
    request.getKnownList().forEach(version -> known.put(version.getRangeId(), version));
    return known;
  }

  private CompletableFuture<CollectTopKResponse> present(CollectTopKRequest request) {
    Map<Integer, RangeVersion> known = knownByRange(request);
    RankingFloors floors = RankingMessages.floors(request.getFloorsList());
    CollectTopKResponse.Builder response = CollectTopKResponse.newBuilder().setShardId(shardId);
    return RangeFanOut.fromEach(
        ranges.all(),
        range -> range.published(floors),
        (range, rankings) ->
            response.addRanges(
                RankingMessages.collected(
                    range.rangeId(), range.readEpoch(), rankings, known.get(range.rangeId()))),
        response::build);
  }
}
