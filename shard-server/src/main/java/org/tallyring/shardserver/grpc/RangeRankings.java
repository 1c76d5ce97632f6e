package org.tallyring.shardserver.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.CollectTopKRequest;
import org.tallyring.proto.internal.v1.CollectTopKResponse;
import org.tallyring.proto.internal.v1.CollectedRange;
import org.tallyring.proto.internal.v1.QueryRankRequest;
import org.tallyring.proto.internal.v1.QueryRankResponse;
import org.tallyring.proto.internal.v1.QueryTopKRequest;
import org.tallyring.proto.internal.v1.QueryTopKResponse;
import org.tallyring.proto.internal.v1.RangeRanking;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.query.RankingFloors;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.view.RankedInterval;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowKey;

/** What aggregators merge to rankings of the cluster, from the ranges held here. */
final class RangeRankings {

  private static final Duration MOST_PATIENCE = Duration.ofSeconds(10);

  private final String shardId;
  private final ShardRanges ranges;
  private final RangeReads reads;
  private final InstantSource clock;

  /** While nothing happens nobody has to ask the ranges again. */
  private volatile @Nullable Quiet quiet;

  /**
   * The answer to a question after which nothing happened.
   *
   * @param latest the news before it
   */
  private record Quiet(long latest, CollectTopKRequest request, CollectTopKResponse response) {}

  RangeRankings(String shardId, ShardRanges ranges, RangeReads reads, InstantSource clock) {
    this.shardId = shardId;
    this.ranges = ranges;
    this.reads = reads;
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

  /** The best keys of an interval; checks the request at once. */
  Function<NamespaceDefinition, CompletableFuture<QueryTopKResponse>> topK(
      QueryTopKRequest request) {
    int k = request.getK();
    if (k < 1 || k > Limits.RANKED_KEYS) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_K,
          "k",
          "k: " + k + " (expected: 1.." + Limits.RANKED_KEYS + ")");
    }
    Set<String> metrics = CriterionMessages.metrics(request);
    QueryTopKResponse.Builder response = QueryTopKResponse.newBuilder();
    return namespace -> {
      Calendar calendar = Namespaces.calendar(namespace);
      Interval interval = Intervals.fromProto(request.getInterval(), calendar);
      List<Interval> needed = new ArrayList<>(List.of(interval));
      if (request.getCriterion().hasGrowth()) {
        needed.addAll(CriterionMessages.baseline(request.getCriterion().getGrowth(), calendar));
      }
      WindowKey window =
          new WindowKey(
              namespace.getUid(), request.getMetric(), interval.level(), interval.startMillis());
      Function<RangeEngine, RangeRanking.Builder> question =
          request.hasCriterion()
              ? CriterionMessages.question(request.getCriterion(), window, interval, calendar, k)
              : engine ->
                  RankingMessages.ranking(
                      window, engine.ranking(window.namespaceUid(), window.metric(), interval, k));
      return RangeFanOut.fromEach(
          ranges.all(),
          range ->
              range.read(
                  engine ->
                      RetainedResult.ifKept(
                          RetainedResult.ofAll(engine, namespace.getUid(), metrics, needed),
                          needed,
                          () -> {
                            RangeRanking.Builder ranking = question.apply(engine);
                            engine
                                .rankings()
                                .total(
                                    namespace.getUid(),
                                    request.getMetric(),
                                    interval,
                                    request.getCriterion().getLabelsMap())
                                .ifPresent(ranking::setTotal);
                            engine
                                .rankings()
                                .previousWindow(namespace.getUid(), request.getMetric(), interval)
                                .ifPresent(ranking::setPreviousStartMillis);
                            return ranking;
                          })),
          (range, ranked) ->
              ranked.handOver(
                  range,
                  response::addAllNotKept,
                  ranking ->
                      response
                          .addRankings(ranking.setRangeId(range.rangeId()))
                          .addVersions(
                              RangeVersion.newBuilder()
                                  .setRangeId(range.rangeId())
                                  .setEpoch(range.readEpoch()))),
          response::build);
    };
  }

  /** The place of a key or count in an interval; checks the request at once. */
  Function<NamespaceDefinition, CompletableFuture<QueryRankResponse>> rank(
      QueryRankRequest request) {
    CountsReader.checkKeys(List.of(request.getKey()));
    QueryRankResponse.Builder response = QueryRankResponse.newBuilder();
    return namespace -> {
      Interval interval =
          Intervals.fromProto(request.getInterval(), Namespaces.calendar(namespace));
      RankedInterval ranked = new RankedInterval(namespace.getUid(), request.getMetric(), interval);
      Collection<OwnedRange> asked =
          request.hasCount() ? ranges.all() : reads.holderOf(namespace.getName(), request.getKey());
      return RangeFanOut.fromEach(
          asked,
          range ->
              range.readRanked(
                  ranked,
                  (engine, view) ->
                      RetainedResult.ifKept(
                          engine,
                          ranked,
                          () -> RankMessages.position(request, ranked, engine, view))),
          (range, answered) ->
              answered.handOver(
                  range,
                  response::addAllNotKept,
                  position ->
                      response.addPositions(
                          position.setView(RankMessages.viewOf(range, position.getView())))),
          response::build);
    };
  }
}
