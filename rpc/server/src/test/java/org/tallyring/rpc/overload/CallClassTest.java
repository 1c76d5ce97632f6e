package org.tallyring.rpc.overload;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tallyring.proto.v1.GetTopKRequest;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Window;

final class CallClassTest {
  @ParameterizedTest
  @CsvSource({
    "TOP, '', 0, TOP",
    "TOP, window=hour&k=5, 0, TOP",
    "TOP, k=5&last=24h, 0, SCAN",
    "TOP, window=day&at=2026-01-01T00:00:00Z, 0, SCAN",
    "SCAN, '', 100, SCAN",
    "SCAN, format=csv, 100, EXPORT",
    "EXPORT, '', 0, EXPORT",
    "BATCH, '', 1024, SINGLE",
    "BATCH, '', 1025, BATCH",
    "BATCH, returning=count, 16384, SINGLE",
    "BATCH, returning=count, 16385, BATCH"
  })
  void classifiesRestRequests(CallClass ofRoute, String query, long bytes, CallClass expected) {
    assertThat(ofRoute.forRequest(query, bytes)).isEqualTo(expected);
  }

  @Test
  void onlyThePlainTopKOfAnOpenWindowIsCached() {
    GetTopKRequest.Builder top = GetTopKRequest.newBuilder().setMetric("clicks").setK(5);
    top.getWindowBuilder().setWindow(Window.WINDOW_HOUR);
    QueryRequest.Builder query =
        QueryRequest.newBuilder().setWindow(top.getWindow()).setRankKeys(true);
    assertThat(CallClass.TOP.forMessage(top.build(), 0)).isEqualTo(CallClass.TOP);
    assertThat(CallClass.SCAN.forMessage(query.build(), 0)).isEqualTo(CallClass.TOP);

    top.getWindowBuilder().setSealed(true);
    query.addBy("country");
    assertThat(CallClass.TOP.forMessage(top.build(), 0)).isEqualTo(CallClass.SCAN);
    assertThat(CallClass.SCAN.forMessage(query.build(), 0)).isEqualTo(CallClass.SCAN);
  }
}
