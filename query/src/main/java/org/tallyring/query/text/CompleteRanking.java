package org.tallyring.query.text;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;

/**
 * Joins all pages of a ranking into one table. The caller runs each {@link #next} query and passes
 * its response to {@link #accept}, or its failure to {@link #recover}. Not thread-safe.
 *
 * <p>A row whose ranked metric is 0 is listed if an included metric is not, so that the sums of the
 * columns equal the totals. For that it queries all keys with {@code zeros}, drops the empty rows,
 * and applies ranks and the offset to the rest. An explicit {@code zeros=false} lists only the
 * ranked rows.
 *
 * <p>The earlier rank of a comparison still counts all keys. A ranking by a value or a ratio lists
 * only the keys that have one.
 */
public final class CompleteRanking {
  static final String ALL = "all";

  private final QueryRequest request;
  private @Nullable QueryRequest next;
  private boolean addsZeros;
  private long rows;
  private long lastRank;
  private long lastRankWithZeros;

  /** Starts with the query of the first page, and the parameters that it was parsed from. */
  public CompleteRanking(QueryRequest request, Map<String, List<String>> parameters) {
    this.request = request;
    start(
        !request.getZeros()
            && !parameters.getOrDefault("zeros", List.of()).contains("false")
            && (request.getIncludeCount() > 0 || request.getScoreCount() > 0)
            && !request.hasRatio()
            && request.getByList().stream().allMatch("key"::equals)
            && request.getPageToken().isEmpty()
            && request.getOffset() >= 0);
  }

  private void start(boolean withZeros) {
    addsZeros = withZeros;
    QueryRequest.Builder first = request.toBuilder().setRequireComplete(true);
    next = (withZeros ? first.setZeros(true).clearOffset() : first).build();
  }

  /** Whether the parameters of a query have {@code page_size=all}. */
  public static boolean isRequested(Map<String, List<String>> parameters) {
    return parameters.getOrDefault("page_size", List.of()).contains(ALL);
  }

  /** The next query; empty after the last page. */
  public Optional<QueryRequest> next() {
    return Optional.ofNullable(next);
  }

  /** Returns the rows that the response to {@link #next} adds, which may be none. */
  public QueryResponse accept(QueryResponse page) {
    QueryRequest.Builder sent = next().orElseThrow().toBuilder();
    next =
        page.getNextPageToken().isEmpty()
            ? null
            : sent.setPageToken(page.getNextPageToken()).build();
    QueryResponse.Builder result = page.toBuilder().clearNextPageToken();
    if (addsZeros) {
      QueryRow.Builder total = result.getTotalBuilder().clearRows();
      for (QueryRow row : page.getTotal().getRowsList()) {
        if (!isEmpty(row, page)) {
          rows++;
          lastRank = row.getRank() == lastRankWithZeros ? lastRank : rows;
          lastRankWithZeros = row.getRank();
          if (rows > request.getOffset()) {
            total.addRows(row.toBuilder().setRank(lastRank));
          }
        }
      }
    }
    return result.build();
  }

  /**
   * Returns whether to continue with {@link #next} after a failure. A ranking by a {@code max},
   * {@code min} or {@code last} metric rejects {@code zeros}, because it ranks 0 like any value.
   */
  public boolean recover(Throwable failure) {
    boolean restarts =
        addsZeros && rows == 0 && Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_BAD_STRATEGY;
    if (restarts) {
      start(false);
    }
    return restarts;
  }

  private static boolean isEmpty(QueryRow row, QueryResponse page) {
    return (page.getLabel().getValues() ? !row.hasCount() : row.getCount() == 0)
        && row.getScoreMicros() == 0
        && row.getIncludedList().stream().allMatch(count -> count == 0);
  }
}
