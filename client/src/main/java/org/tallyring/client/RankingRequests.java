package org.tallyring.client;

import java.util.Optional;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetBreakdownResponse;
import org.tallyring.proto.v1.GetRankRequest;
import org.tallyring.proto.v1.GetRankResponse;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.GetTopKResponse;
import org.tallyring.proto.v1.GetTrendingRequest;
import org.tallyring.proto.v1.GetTrendingResponse;
import org.tallyring.proto.v1.ListRankingRequest;
import org.tallyring.proto.v1.ListRankingResponse;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc.TopKServiceStub;
import org.tallyring.proto.v1.WatchTopKResponse;

/**
 * Builds the ranking requests of a namespace. Every method validates its arguments. The requests
 * spell out the defaults in which a server of 0.9.0 differs.
 */
@SuppressWarnings("deprecation") // Implements the deprecated API.
record RankingRequests(String namespace) {

  private static final int MAX_NEIGHBORS = 100;

  ReadRequest<GetTopKResponse, TopK> top(TopKQuery query) {
    GetTopKRequest request = query.toRequest(namespace);
    return ReadRequest.scanning(
        "top",
        ReadRequest.calling(TopKServiceGrpc::newStub, TopKServiceStub::getTopK, request),
        response -> TopK.of(request, response));
  }

  Watch.Subscription<WatchTopKResponse, TopK> watch(TopKQuery query) {
    GetTopKRequest request = query.toRequest(namespace);
    return new Watch.Subscription<>(
        (channel, messages) -> TopKServiceGrpc.newStub(channel).watchTopK(request, messages),
        message ->
            message.getUnchanged() ? Optional.empty() : Optional.of(TopK.of(request, message)));
  }

  ReadRequest<GetRankResponse, KeyRank> rank(
      String metric, String key, WindowSelection window, int neighbors) {
    Arguments.checkMetric(metric);
    if (neighbors < 0 || neighbors > MAX_NEIGHBORS) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_PARAMETER,
          "neighbors: " + neighbors + " (expected: 0.." + MAX_NEIGHBORS + ")");
    }
    GetRankRequest request =
        GetRankRequest.newBuilder()
            .setNamespace(namespace)
            .setRequireComplete(true)
            .setMetric(metric)
            .setKey(Arguments.key(key))
            .setWindow(window.toSelector())
            .setNeighbors(neighbors)
            .build();
    return ReadRequest.scanning(
        "rank",
        ReadRequest.calling(TopKServiceGrpc::newStub, TopKServiceStub::getRank, request),
        KeyRank::of);
  }

  ReadRequest<ListRankingResponse, RankingPage> page(
      String metric, WindowSelection window, int size, String pageToken) {
    Arguments.checkMetric(metric);
    if (size < 1 || size > TallyringClient.MAX_K) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "size: " + size + " (expected: 1.." + TallyringClient.MAX_K + ")");
    }
    ListRankingRequest request =
        ListRankingRequest.newBuilder()
            .setNamespace(namespace)
            .setRequireComplete(true)
            .setMetric(metric)
            .setWindow(window.toSelector())
            .setPageSize(size)
            .setPageToken(pageToken)
            .build();
    return ReadRequest.scanning(
        "page",
        ReadRequest.calling(TopKServiceGrpc::newStub, TopKServiceStub::listRanking, request),
        RankingPage::of);
  }

  ReadRequest<GetBreakdownResponse, Breakdown> breakdown(BreakdownQuery query) {
    return ReadRequest.scanning(
        "breakdown",
        ReadRequest.calling(
            TopKServiceGrpc::newStub, TopKServiceStub::getBreakdown, query.toRequest(namespace)),
        Breakdown::of);
  }

  ReadRequest<GetTrendingResponse, Trending> trending(String metric, int k) {
    Arguments.checkMetric(metric);
    Arguments.checkK(k);
    GetTrendingRequest request =
        GetTrendingRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setK(k)
            .setRequireComplete(true)
            .build();
    return ReadRequest.scanning(
        "trending",
        ReadRequest.calling(TopKServiceGrpc::newStub, TopKServiceStub::getTrending, request),
        Trending::of);
  }
}
