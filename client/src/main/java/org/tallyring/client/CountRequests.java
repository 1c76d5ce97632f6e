package org.tallyring.client;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.List;
import org.tallyring.client.recording.Row;
import org.tallyring.proto.time.ProtoTimes;
import org.tallyring.proto.time.QueryTimes;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc.CounterServiceStub;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowCount;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.BucketWidth;
import org.tallyring.topology.window.SeriesPeriod;
import org.tallyring.topology.window.WindowLevel;

/** Builds the count and series requests of a namespace. Every method validates its arguments. */
record CountRequests(String namespace) {

  ReadRequest<GetCountsResponse, Counts> counts(
      String metric, List<String> keys, WindowSelection window) {
    Arguments.checkMetric(metric);
    if (keys.isEmpty() || keys.size() > TallyringClient.MAX_KEYS) {
      Arguments.reject(
          ErrorReason.ERROR_REASON_BAD_SIZE,
          "keys: " + keys.size() + " (expected: 1.." + TallyringClient.MAX_KEYS + ")");
    }
    GetCountsRequest.Builder request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setWindow(window.toSelector())
            .setRequireComplete(true);
    keys.forEach(key -> request.addKeys(Arguments.key(key)));
    return new ReadRequest<>(
        "count",
        request.getKeys(0),
        ReadRequest.calling(
            CounterServiceGrpc::newStub, CounterServiceStub::getCounts, request.build()),
        Counts::of);
  }

  /** The all-time count of a valid increment's key, which may be binary. */
  ReadRequest<GetCountsResponse, Long> countOf(Increment increment) {
    GetCountsRequest request =
        GetCountsRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(increment.metric())
            .addKeys(ByteString.copyFrom(increment.sharedKey()))
            .setWindow(WindowSelection.allTime().toSelector())
            .setRequireComplete(true)
            .build();
    return new ReadRequest<>(
        "count",
        request.getKeys(0),
        ReadRequest.calling(CounterServiceGrpc::newStub, CounterServiceStub::getCounts, request),
        response -> response.getCounts(0).getCount());
  }

  /** Reads the quota of a row's key, and changes nothing. */
  ReadRequest<RecordResponse, RowCount> quota(Row row, Quota quota) {
    ByteString key = ByteString.copyFrom(row.key());
    RecordRequest.Builder request =
        RecordRequest.newBuilder().setNamespace(namespace).setMajorUnits(quota.isDecimal());
    request
        .addIncrementsBuilder()
        .setMetric(row.metric())
        .setKey(key)
        .setDelta(0)
        .setLimited(quota.toRowQuota().toRead());
    return new ReadRequest<>(
        "quota",
        key,
        ReadRequest.calling(
            CounterServiceGrpc::newStub, CounterServiceStub::record, request.build()),
        response -> response.getCounts(0));
  }

  /** A series with an explicit step. */
  ReadRequest<GetSeriesResponse, Series> series(
      String metric, String key, WindowLevel step, Instant start, Instant end) {
    try {
      SeriesPeriod.of(
          step,
          BucketWidth.MINUTE,
          ProtoTimes.millis(QueryTimes.of(start)),
          ProtoTimes.millis(QueryTimes.of(end)));
    } catch (IllegalArgumentException invalid) {
      Arguments.reject(ErrorReason.ERROR_REASON_BAD_WINDOW, invalid.getMessage());
    }
    return series(metric, key, Windows.window(step), start, end);
  }

  /** A series at the metric's base resolution. */
  ReadRequest<GetSeriesResponse, Series> series(
      String metric, String key, Instant start, Instant end) {
    return series(metric, key, Window.WINDOW_BUCKET, start, end);
  }

  private ReadRequest<GetSeriesResponse, Series> series(
      String metric, String key, Window step, Instant start, Instant end) {
    Arguments.checkMetric(metric);
    GetSeriesRequest request =
        GetSeriesRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(metric)
            .setKey(Arguments.key(key))
            .setStep(step)
            .setStartTime(QueryTimes.of(start))
            .setEndTime(QueryTimes.of(end))
            .build();
    return new ReadRequest<>(
        "series",
        request.getKey(),
        ReadRequest.calling(CounterServiceGrpc::newStub, CounterServiceStub::getSeries, request),
        Series::of);
  }
}
