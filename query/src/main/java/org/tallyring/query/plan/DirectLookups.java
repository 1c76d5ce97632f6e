package org.tallyring.query.plan;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetCountsRequest;
import org.tallyring.proto.v1.GetCountsResponse;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;

/**
 * The fast plan for the plain count of one key: a single call that any shard serves, without a
 * scan.
 */
public final class DirectLookups {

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

  /** Converts a count lookup's response to a query response. */
  public static QueryResponse result(QueryRequest request, GetCountsResponse counts) {
    if (counts.getCountsCount() == 0) {
      throw noOwner();
    }
    QueryResponse.Builder response =
        QueryResponse.newBuilder()
            .setNamespace(request.getNamespace())
            .setMetric(request.getMetric())
            .setLabel(counts.getLabel());
    QueryRow.Builder total = response.getTotalBuilder();
    if (!counts.getCounts(0).getAbsent()) {
      response.setTotalCount(total.setCount(counts.getCounts(0).getCount()).getCount());
    }
    RequestChecks.ignoredAt(request.getWindow()).ifPresent(response::addNotes);
    return response.build();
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
