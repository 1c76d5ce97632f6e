package org.tallyring.aggregator.grpc;

import com.google.common.collect.Lists;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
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
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Trend;
import org.tallyring.proto.v1.WatchTopKResponse;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.query.plan.QueryErrors;
import org.tallyring.query.plan.QueryValidator;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.rpc.call.Call;
import org.tallyring.rpc.call.MethodTable;

/** Serves the TopKService RPCs by translating each into a query. */
public final class TopKService extends TopKServiceGrpc.TopKServiceImplBase {

  private final Queries queries;
  private final QueryWatches watches;
  private final TopKResponses responses = new TopKResponses();
  private final CollectedResponses<GetTopKRequest, GetTopKResponse> collected;

  public TopKService(Queries queries, QueryWatches watches) {
    collected = new CollectedResponses<>(queries);
    this.queries = queries;
    this.watches = watches;
  }

  public void addTo(MethodTable table) {
    table
        .add(bindService())
        .add(
            TopKServiceGrpc.getGetTopKMethod(),
            (call, request) -> collected.find(request, MaxAge.of(call)),
            (call, request) ->
                collected.run(
                    request, top(request).build(), call.timeout(), MaxAge.of(call), responses::top))
        .add(TopKServiceGrpc.getGetRankMethod(), this::rank)
        .add(TopKServiceGrpc.getListRankingMethod(), this::ranking)
        .add(TopKServiceGrpc.getGetTrendingMethod(), this::trending)
        .add(TopKServiceGrpc.getGetBreakdownMethod(), this::breakdown);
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

  /**
   * Serves GetRank.
   *
   * @throws StatusRuntimeException if the key or the window is invalid
   */
  public CompletableFuture<GetRankResponse> rank(Call call, GetRankRequest request) {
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
        call.timeout(),
        result -> TopKResponses.rank(request, result));
  }

  private CompletableFuture<ListRankingResponse> ranking(Call call, ListRankingRequest request) {
    return queries.run(
        query(
                request.getNamespace(),
                request.getMetric(),
                request.getWindow(),
                request.getAllowPartial() && !request.getRequireComplete())
            .setPageSize(
                request.hasPageSize() ? request.getPageSize() : QueryValidator.DEFAULT_PAGE_SIZE)
            .setPageToken(request.getPageToken())
            .build(),
        call.timeout(),
        TopKResponses::page);
  }

  private CompletableFuture<GetTrendingResponse> trending(Call call, GetTrendingRequest request) {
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
    return queries.run(query.build(), call.timeout(), TopKResponses::trending);
  }

  private CompletableFuture<GetBreakdownResponse> breakdown(
      Call call, GetBreakdownRequest request) {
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
    if (!request.getKey().isEmpty()) {
      query.addKeys(request.getKey());
    }
    return queries.run(query.build(), call.timeout(), TopKResponses::breakdown);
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
}
