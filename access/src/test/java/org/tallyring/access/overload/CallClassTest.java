package org.tallyring.access.overload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryServiceGrpc;
import org.tallyring.proto.v1.TopKServiceGrpc;
import org.tallyring.proto.v1.Window;

final class CallClassTest {
  @ParameterizedTest
  @CsvSource({
    "GetTopK, /v1/namespaces/a/metrics/b/top-k, TOP",
    "GetTopK, /top-k?window=hour&k=5, TOP",
    "GetTopK, /top-k?k=5&last=24h, SCAN",
    "GetTopK, /top-k?window=day&at=2026-01-01T00:00:00Z, SCAN",
    "Query, /v1/namespaces/a/query, SCAN",
    "Query, /v1/namespaces/a/query?format=csv, EXPORT",
    "ListRanking, /v1/namespaces/a/metrics/b/ranking, EXPORT"
  })
  void classifiesRestQueries(String method, String target, CallClass expected) {
    assertThat(CallClass.of(method, target, -1)).isEqualTo(expected);
  }

  @Test
  void onlyThePlainTopKOfAnOpenWindowIsCached() {
    GetTopKRequest.Builder top = GetTopKRequest.newBuilder().setMetric("clicks").setK(5);
    top.getWindowBuilder().setWindow(Window.WINDOW_HOUR);
    QueryRequest.Builder query =
        QueryRequest.newBuilder().setWindow(top.getWindow()).setRankKeys(true);
    assertThat(CallClass.of(TopKServiceGrpc.getGetTopKMethod(), top.build()))
        .isEqualTo(CallClass.TOP);
    assertThat(CallClass.of(QueryServiceGrpc.getQueryMethod(), query.build()))
        .isEqualTo(CallClass.TOP);

    top.getWindowBuilder().setSealed(true);
    query.addBy("country");
    assertThat(CallClass.of(TopKServiceGrpc.getGetTopKMethod(), top.build()))
        .isEqualTo(CallClass.SCAN);
    assertThat(CallClass.of(QueryServiceGrpc.getQueryMethod(), query.build()))
        .isEqualTo(CallClass.SCAN);
  }
}
