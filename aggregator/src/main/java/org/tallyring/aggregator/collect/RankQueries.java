package org.tallyring.aggregator.collect;

import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.tallyring.aggregator.merge.RangePart;
import org.tallyring.aggregator.merge.RangePosition;
import org.tallyring.aggregator.merge.Ranking;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.internal.v1.QueryRankRequest;
import org.tallyring.proto.internal.v1.QueryRankResponse;
import org.tallyring.proto.internal.v1.QueryRankingPageRequest;
import org.tallyring.proto.internal.v1.QueryRankingPageResponse;
import org.tallyring.proto.internal.v1.RangeServiceGrpc;
import org.tallyring.proto.internal.v1.RankingRows;
import org.tallyring.proto.window.Intervals;

/** Asks the shards for places and pages of rankings. Thread-safe and never blocking. */
public final class RankQueries {

  private final Cluster cluster;
  private final Broadcast broadcast;

  /** Queries to the shards of a cluster. */
  public RankQueries(Cluster cluster, ShardCalls calls, EventLoop loop) {
    this.cluster = cluster;
    this.broadcast = new Broadcast(cluster, calls, loop);
  }

  /** Where a key stands in the ranges that answer; ranges without an owner are missing. */
  public CompletableFuture<IntervalParts<RangePosition>> positions(QueryRankRequest request) {
    MethodDescriptor<QueryRankRequest, QueryRankResponse> method =
        RangeServiceGrpc.getQueryRankMethod();
    Function<QueryRankResponse, IntervalParts<RangePosition>> answered =
        answer ->
            new IntervalParts<>(positions(answer), Intervals.fromProto(answer.getNotKeptList()));
    // Without the key's count only the range that holds it has something to say.
    return request.hasCount()
        ? broadcast.askAllRanges(method, request, answered)
        : broadcast.ask(method, request, answered, 1, IntervalParts::and);
  }

  /**
   * The next rows of the ranges that answer. On the first page ranges without an owner are missing;
   * the later ones come from whoever has the views of the first, and several may answer for a
   * range.
   */
  public CompletableFuture<IntervalParts<PagePart>> pages(QueryRankingPageRequest request) {
    MethodDescriptor<QueryRankingPageRequest, QueryRankingPageResponse> method =
        RangeServiceGrpc.getQueryRankingPageMethod();
    boolean later = !request.getAfterKey().isEmpty();
    Function<QueryRankingPageResponse, IntervalParts<PagePart>> answered =
        answer ->
            new IntervalParts<>(pages(answer, later), Intervals.fromProto(answer.getNotKeptList()));
    // Shards remember what they answered last, so later pages can only go on from that.
    return broadcast.ask(
        method,
        request,
        answered,
        later ? 0 : cluster.picture().rangeCount(),
        (earlier, newest) -> newest);
  }

  private static List<RangePosition> positions(QueryRankResponse answer) {
    return answer.getPositionsList().stream()
        .map(
            position ->
                new RangePosition(
                    position.getView().getRangeId(),
                    position.getView().getEpoch(),
                    position.getRevision(),
                    position.getAsOfMillis(),
                    position.getCount(),
                    position.getBefore(),
                    position.getTotal(),
                    ranking(position.getAbove()),
                    ranking(position.getBelow()),
                    QualityMessages.of(position.getQuality())))
        .toList();
  }

  private static List<PagePart> pages(QueryRankingPageResponse answer, boolean later) {
    return answer.getPagesList().stream()
        .map(
            page ->
                new PagePart(
                    new RangePart(
                        page.getView().getRangeId(),
                        page.getView().getEpoch(),
                        page.getRevision(),
                        ranking(page.getRows()).with(QualityMessages.of(page.getQuality()))),
                    page.getView().getVersion(),
                    page.getExpired(),
                    later && !page.getExpired(),
                    page.getAsOfMillis(),
                    page.getTotal()))
        .toList();
  }

  private static Ranking ranking(RankingRows rows) {
    return Ranking.of(rows.getKeys().toByteArray(), rows.getKeyLengthsList(), rows.getCountsList());
  }
}
