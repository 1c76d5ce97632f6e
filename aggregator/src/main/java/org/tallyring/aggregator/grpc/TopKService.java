package org.tallyring.aggregator.grpc;

import com.google.common.collect.Lists;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.tallyring.aggregator.query.CollectedResponses;
import org.tallyring.aggregator.query.Queries;
import org.tallyring.aggregator.query.QueryWatches;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.GetBreakdownRequest;
import org.tallyring.proto.v1.GetBreakdownResponse;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.GetRankResponse;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.GetTrendingRequest;
import org.tallyring.proto.v1.GetTrendingResponse;
import org.tallyring.proto.v1.ListRankingRequest;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Trend;
import org.tallyring.proto.v1.WatchTopKResponse;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.query.plan.RequestChecks;

/** Serves the TopKService RPCs by translating each into a query. */
public final class TopKService extends TopKServiceGrpc.TopKServiceImplBase {

  private final Queries queries;
  private final QueryWatches watches;
  private final TopKResponses responses = new TopKResponses();
  private final CollectedResponses<Object, GetTopKResponse> collected;

  public TopKService(
      Queries queries,
      QueryWatches watches,
      CollectedResponses<Object, GetTopKResponse> collected) {
    this.collected = collected;
    this.queries = queries;
    this.watches = watches;
  }

  @Override
  public void getTopK(GetTopKRequest request, StreamObserver<GetTopKResponse> call) {
    try {
      UnaryReply.of(collected, request, () -> top(request).build(), responses::top, call);
    } catch (StatusRuntimeException invalid) {
      call.onError(invalid);
    }
  }

  @Override
  public void watchTopK(GetTopKRequest request, StreamObserver<WatchTopKResponse> call) {
    try {
      if (request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
        throw QueryErrors.conflict("compare", "WatchTopK; use GetTopK or QueryService.WatchQuery");
      }
      ResultWatch.start(queries, watches, top(request).build(), call, responses::watched);
    } catch (StatusRuntimeException invalid) {
      call.onError(invalid);
    }
  }

  private static QueryRequest.Builder top(GetTopKRequest request) {
    QueryRequest.Builder query =
        query(
                request.getNamespace(),
                request.getMetric(),
                request.getWindow(),
                request.getAllowPartial() && !request.getRequireComplete())
            .setRankKeys(true)
            .addAllInclude(request.getIncludeList())
            .addAllScore(request.getScoreList())
            .addAllWhere(FilterText.of(request.getLabelsMap()))
            .addAllWhere(Lists.transform(request.getWhereList(), FilterText::of))
            .setCompareValue(request.getCompareValue())
            .setTiesValue(request.getTiesValue())
            .setFilterScopeValue(request.getFilterScopeValue());
    if (request.hasK()) {
      query.setK(request.getK());
    }
    return query;
  }

  @Override
  public void getRank(GetRankRequest request, StreamObserver<GetRankResponse> call) {
    try {
      UnaryReply.of(rank(request), call);
    } catch (StatusRuntimeException invalid) {
      call.onError(invalid);
    }
  }

  /**
   * Serves GetRank.
   *
   * @throws StatusRuntimeException if the key or the window is invalid
   */
  public CompletableFuture<GetRankResponse> rank(GetRankRequest request) {
    RequestChecks.checkKey("key", request.getKey());
    return queries.run(
        query(
                request.getNamespace(),
                request.getMetric(),
                request.getWindow(),
                request.getAllowPartial() && !request.getRequireComplete())
            .setRankOf(request.getKey())
            .setNeighbors(request.getNeighbors())
            .setComparePrevious(request.getComparePrevious())
            .setCompareValue(request.getCompareValue())
            .build(),
        UnaryReply.timeout(),
        result -> TopKResponses.rank(request, result));
  }

  @Override
  public void listRanking(ListRankingRequest request, StreamObserver<ListRankingResponse> call) {
    reply(
        () ->
            query(
                    request.getNamespace(),
                    request.getMetric(),
                    request.getWindow(),
                    request.getAllowPartial() && !request.getRequireComplete())
                .setPageSize(
                    request.hasPageSize()
                        ? request.getPageSize()
                        : QueryValidator.DEFAULT_PAGE_SIZE)
                .setPageToken(request.getPageToken()),
        TopKResponses::page,
        call);
  }

  @Override
  public void getTrending(GetTrendingRequest request, StreamObserver<GetTrendingResponse> call) {
    QueryRequest.Builder query =
        QueryRequest.newBuilder()
            .setNamespace(request.getNamespace())
            .setMetric(request.getMetric())
            .setAllowPartial(request.getAllowPartial() && !request.getRequireComplete());
    Trend.Builder trend = query.getTrendBuilder();
    if (request.hasK()) {
      query.setK(request.getK());
    }
    if (request.hasMinCount()) {
      trend.setMinCount(request.getMinCount());
    }
    if (request.hasBaselineHours()) {
      trend.setBaselineHours(request.getBaselineHours());
    }
    reply(() -> query, TopKResponses::trending, call);
  }

  @Override
  public void getBreakdown(GetBreakdownRequest request, StreamObserver<GetBreakdownResponse> call) {
    reply(
        () -> {
          QueryRequest.Builder query =
              query(
                      request.getNamespace(),
                      request.getMetric(),
                      request.getWindow(),
                      request.getAllowPartial() && !request.getRequireComplete())
                  .addAllWhere(FilterText.of(request.getLabelsMap()))
                  .setK(request.hasK() ? request.getK() : QueryValidator.DEFAULT_K);
          if (!request.getBy().isEmpty()) {
            query.addBy(request.getBy());
          }
          return request.getKey().isEmpty() ? query : query.addKeys(request.getKey());
        },
        TopKResponses::breakdown,
        call);
  }

  /** Unlike a query, these calls reject a moment without a window. */
  private static QueryRequest.Builder query(
      String namespace, String metric, WindowSelector window, boolean allowPartial) {
    if (RequestChecks.isAllTime(window)) {
      Selections.of(window);
    }
    return QueryRequest.newBuilder()
        .setNamespace(namespace)
        .setMetric(metric)
        .setWindow(window)
        .setAllowPartial(allowPartial);
  }

  private <R> void reply(
      Supplier<QueryRequest.Builder> query,
      Function<QueryResponse, R> response,
      StreamObserver<R> call) {
    try {
      UnaryReply.of(queries.run(query.get().build(), UnaryReply.timeout(), response), call);
    } catch (StatusRuntimeException invalid) {
      call.onError(invalid);
    }
  }
}
