package org.tallyring.query.plan;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.AnswerLabel;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.GetSeriesRequest;
import org.tallyring.proto.v1.GetSeriesResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.SeriesPoint;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;

/**
 * The fast plan for the plain count or series of one key: a single call that any shard serves,
 * without a scan.
 */
public final class DirectLookups {

  private static final Set<Window> BUCKETS =
      EnumSet.of(
          Window.WINDOW_BUCKET,
          Window.WINDOW_MINUTE,
          Window.WINDOW_HOUR,
          Window.WINDOW_DAY,
          Window.WINDOW_MONTH);
  private static final Duration RETRY_DELAY = Duration.ofMillis(500);

  private DirectLookups() {}

  /** Whether a query has nothing but a metric and a time. Clears these in the builder. */
  public static boolean isPlain(QueryRequest.Builder request) {
    return request
        .clearNamespace()
        .clearMetric()
        .clearWindow()
        .clearRequireComplete()
        .clearAllowPartial()
        .clearFilterScope()
        .clearDescending()
        .build()
        .equals(QueryRequest.getDefaultInstance());
  }

  /** Returns the count lookup for a query, whose metric must be set; empty if none applies. */
  public static Optional<GetCountsRequest> counts(QueryRequest request) {
    WindowSelector window = request.getWindow();
    boolean oneLevel =
        !Selections.isDateRange(window) && Windows.period(window.getWindow()).isEmpty();
    if (request.getKeysCount() != 1 || !oneLevel || !isPlain(request.toBuilder().clearKeys())) {
      return Optional.empty();
    }
    return Optional.of(
        GetCountsRequest.newBuilder()
            .setNamespace(request.getNamespace())
            .setMetric(request.getMetric())
            .setWindow(
                RequestChecks.isAllTime(window)
                    ? window.toBuilder().setWindow(Window.WINDOW_ALL).build()
                    : window)
            .addAllKeys(request.getKeysList())
            .setRequireComplete(!RequestChecks.allowsPartial(request))
            .setAllowPartial(request.getAllowPartial())
            .build());
  }

  /** Returns the series lookup for a query, whose metric must be set; empty if none applies. */
  public static Optional<GetSeriesRequest> series(QueryRequest request) {
    WindowSelector window = request.getWindow();
    boolean isSpan = window.hasLast() && !window.getSealed() && !Selections.isDateRange(window);
    boolean isRange =
        window.hasStartTime()
            && !window.hasLast()
            && window.getAtCase() == WindowSelector.AtCase.AT_NOT_SET;
    if (request.getKeysCount() != 1
        || !BUCKETS.contains(request.getStep())
        || !(isSpan || isRange)
        || window.getWindow() != Window.WINDOW_UNSPECIFIED
        || !isPlain(request.toBuilder().clearKeys().clearStep().clearCompare())) {
      return Optional.empty();
    }
    GetSeriesRequest.Builder series =
        GetSeriesRequest.newBuilder()
            .setNamespace(request.getNamespace())
            .setMetric(request.getMetric())
            .setKey(request.getKeys(0))
            .setStep(request.getStep())
            .setCompare(request.getCompare());
    if (isSpan) {
      series.setLast(window.getLast());
    } else {
      series.setStartTime(window.getStartTime()).setLocalStart(window.getLocalStart());
    }
    if (window.hasTime() || window.hasEndTime()) {
      series
          .setEndTime(isSpan ? window.getTime() : window.getEndTime())
          .setLocalEnd(isSpan ? window.getLocal() : window.getLocalEnd());
    }
    return Optional.of(series.build());
  }

  /** Converts a count lookup's response to a query response. */
  public static QueryResponse result(QueryRequest request, GetCountsResponse counts) {
    if (counts.getCountsCount() == 0) {
      throw noOwner();
    }
    QueryResponse.Builder response = response(request, counts.getLabel());
    QueryRow.Builder total = response.getTotalBuilder();
    if (!counts.getCounts(0).getAbsent()) {
      response.setTotalCount(total.setCount(counts.getCounts(0).getCount()).getCount());
    }
    RequestChecks.ignoredAt(request.getWindow()).ifPresent(response::addNotes);
    return response.build();
  }

  /** Converts a series lookup's response to a query response. */
  public static QueryResponse result(QueryRequest request, GetSeriesResponse series) {
    QueryResponse.Builder response =
        response(request, series.getLabel())
            .addDimensions(Dimension.newBuilder().setKind(Dimension.Kind.KIND_TIME));
    for (SeriesPoint point : series.getPointsList()) {
      QueryRow.Builder row =
          response.getTotalBuilder().addRowsBuilder().setStartTime(point.getStartTime());
      if (!point.getAbsent()) {
        row.setCount(point.getCount());
      }
      if (point.getComparedAbsent()) {
        row.setCompared(QueryRow.getDefaultInstance());
      }
      if (point.hasComparedCount()) {
        row.getComparedBuilder().setCount(point.getComparedCount());
      }
    }
    return response.build();
  }

  private static QueryResponse.Builder response(QueryRequest request, AnswerLabel label) {
    return QueryResponse.newBuilder()
        .setNamespace(request.getNamespace())
        .setMetric(request.getMetric())
        .setLabel(label);
  }

  /** The error for a key whose range does not respond: 0 would be a wrong count. */
  public static StatusRuntimeException noOwner() {
    return Errors.retryable(
        Status.Code.UNAVAILABLE,
        ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE,
        "the key's range has no live owner at the moment",
        RETRY_DELAY);
  }
}
