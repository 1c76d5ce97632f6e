package org.tallyring.shardserver.grpc;

import com.google.common.base.Ticker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.QueryRankingPageRequest;
import org.tallyring.proto.internal.v1.QueryRankingPageResponse;
import org.tallyring.proto.internal.v1.RangePage;
import org.tallyring.proto.internal.v1.RangeVersion;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.window.Intervals;
import org.tallyring.shardserver.ownership.OwnedRange;
import org.tallyring.shardserver.ownership.RangeState;
import org.tallyring.shardserver.ownership.ShardRanges;
import org.tallyring.shardserver.ownership.view.RankedInterval;
import org.tallyring.topology.window.Interval;

/** Pages of rankings, read from views of the ranges held here. Thread-safe. */
final class RangePages {

  private final ShardRanges ranges;
  private final PagingSessions readings = new PagingSessions(Ticker.systemTicker());

  RangePages(ShardRanges ranges) {
    this.ranges = ranges;
  }

  /** The next rows of an interval; checks the request at once. */
  Function<NamespaceDefinition, CompletableFuture<QueryRankingPageResponse>> page(
      QueryRankingPageRequest request) {
    RankMessages.checkSize(request.getSize());
    return namespace -> {
      Interval interval =
          Intervals.fromProto(request.getInterval(), Namespaces.calendar(namespace));
      RankedInterval ranked = new RankedInterval(namespace.getUid(), request.getMetric(), interval);
      return request.getReading() == 0 && request.getPinnedCount() > 0
          ? pinnedPage(request)
          : request.getReading() == 0 || request.getAfterKey().isEmpty()
              ? firstPage(request, ranked)
              : laterPage(request, ranked);
    };
  }

  /** Lets go of the views of readings that seem to have ended. */
  void forgetIdle() {
    readings.forgetIdle();
  }

  private CompletableFuture<QueryRankingPageResponse> firstPage(
      QueryRankingPageRequest request, RankedInterval ranked) {
    QueryRankingPageResponse.Builder response = QueryRankingPageResponse.newBuilder();
    List<PageView> views = new ArrayList<>();
    return RangeFanOut.fromEach(
        ranges.all(),
        range ->
            range.readRanked(
                ranked,
                (engine, view) ->
                    RetainedResult.ifKept(
                        engine,
                        ranked,
                        () -> {
                          PageView from =
                              new PageView(range.rangeId(), range.readEpoch(), view.held());
                          return new FirstPage(from, from.page(request, view));
                        })),
        (range, answered) ->
            answered.handOver(
                range,
                response::addAllNotKept,
                page -> {
                  views.add(page.from);
                  response.addPages(page.rows);
                }),
        () -> {
          if (request.getReading() != 0) {
            readings.remember(request.getReading(), views);
          }
          return response.build();
        });
  }

  private record FirstPage(PageView from, RangePage rows) {}

  /** From the views of the first page, wherever their ranges are served now. */
  private CompletableFuture<QueryRankingPageResponse> laterPage(
      QueryRankingPageRequest request, RankedInterval ranked) {
    List<CompletableFuture<@Nullable RangePage>> pages =
        readings.views(request.getReading()).stream()
            .filter(view -> view.isOf(ranked))
            .map(view -> view.read(request))
            .toList();
    return CompletableFuture.allOf(pages.toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              QueryRankingPageResponse.Builder response = QueryRankingPageResponse.newBuilder();
              Set<Integer> answered = new HashSet<>();
              for (CompletableFuture<@Nullable RangePage> read : pages) {
                RangePage page = read.join();
                if (page != null) {
                  response.addPages(page);
                  answered.add(page.getView().getRangeId());
                }
              }
              for (OwnedRange range : ranges.all()) {
                if (range.state() == RangeState.SERVING && !answered.contains(range.rangeId())) {
                  response.addPages(
                      RankMessages.page(request, null)
                          .setView(RankMessages.viewOf(range, RangeVersion.getDefaultInstance())));
                }
              }
              return response.build();
            });
  }

  /** For aggregators that name the views by their versions. */
  private CompletableFuture<QueryRankingPageResponse> pinnedPage(QueryRankingPageRequest request) {
    Map<Integer, RangeVersion> pinned = new HashMap<>();
    request.getPinnedList().forEach(version -> pinned.put(version.getRangeId(), version));
    QueryRankingPageResponse.Builder response = QueryRankingPageResponse.newBuilder();
    return RangeFanOut.fromEach(
        ranges.all().stream().filter(range -> pinned.containsKey(range.rangeId())).toList(),
        range -> {
          RangeVersion version = Objects.requireNonNull(pinned.get(range.rangeId()));
          return range.readPinned(
              version.getVersion(),
              view ->
                  RankMessages.page(
                      request, version.getEpoch() == range.readEpoch() ? view : null));
        },
        (range, page) ->
            response.addPages(page.setView(RankMessages.viewOf(range, page.getView()))),
        response::build);
  }
}
