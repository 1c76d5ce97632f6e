package org.tallyring.client;

import java.util.function.Consumer;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Reads the rankings of the client's namespace. At least one of the client's servers must be an
 * aggregator. Rankings of open windows lag counts by about 250 ms. Thread-safe.
 *
 * <p>Every method throws a {@link TallyringException} if an argument is invalid, no server is an
 * aggregator, or no response arrives before the deadline.
 *
 * @deprecated use {@link TallyringClient#query} and {@link TallyringClient#watch}
 */
@Deprecated(since = "0.4.0")
public final class Rankings {

  private final Reader reader;
  private final RankingRequests requests;

  Rankings(Reader reader) {
    this.reader = reader;
    requests = new RankingRequests(reader.namespace());
  }

  /** Returns the top keys. */
  public TopK top(TopKQuery query) {
    return reader.send(requests.top(query));
  }

  /**
   * Delivers the top keys now and whenever they change, until the watch is closed. The watch
   * reconnects after server restarts.
   *
   * @param listener called on a client thread, one call at a time; a slow listener gets only the
   *     latest ranking
   * @throws TallyringException with BAD_PARAMETER if the query uses {@link TopKQuery#compare}
   */
  public TopKWatch watch(TopKQuery query, Consumer<TopK> listener) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        query.isCompared()
            ? "compare cannot be used with Rankings.watch; use TallyringClient.watch"
            : null);
    return new TopKWatch(
        reader.watch(new RankingRequests(reader.namespace()).watch(query), listener));
  }

  /**
   * Returns the rank of a key among all keys.
   *
   * @param neighbors the number of rows to return on each side of the key, 0 to 100
   */
  public KeyRank rank(String metric, String key, WindowSelection window, int neighbors) {
    return reader.send(requests.rank(metric, key, window, neighbors));
  }

  /**
   * Returns a page of the ranking of all keys, as of the first page.
   *
   * @param size the number of rows, 1 to {@value TallyringClient#MAX_K}
   * @param pageToken the {@link RankingPage#nextPageToken} of the previous page, which is valid for
   *     1 minute; an empty string for the first page
   * @throws TallyringException also with CURSOR_EXPIRED; restart from the first page
   */
  public RankingPage page(String metric, WindowSelection window, int size, String pageToken) {
    return reader.send(requests.page(metric, window, size, pageToken));
  }

  /**
   * Groups the counts of all keys by a label of the metric.
   *
   * @param by the label, such as "country"
   * @param rows the maximum number of rows, 1 to {@value TallyringClient#MAX_K}; the remaining
   *     values are summed in {@link Breakdown#others}
   */
  public Breakdown breakdown(String metric, String by, WindowSelection window, int rows) {
    return breakdown(BreakdownQuery.of(metric, window).rows(rows).by(by));
  }

  /**
   * Groups the count of one key by a label of the metric, in at most {@value TallyringClient#MAX_K}
   * rows.
   */
  public Breakdown breakdownOf(String metric, String key, String by, WindowSelection window) {
    return breakdown(BreakdownQuery.of(metric, window).by(by).rows(TallyringClient.MAX_K).key(key));
  }

  /** Groups counts by a label, with optional label filters. */
  public Breakdown breakdown(BreakdownQuery query) {
    return reader.send(requests.breakdown(query));
  }

  /**
   * Returns the keys that grow fastest in the current hour. The baseline is the same hour and
   * weekday in each of the previous four weeks that is retained and has counts. If none does, it is
   * the previous 24 hours.
   *
   * @param k the number of keys, 1 to {@value TallyringClient#MAX_K}
   */
  public Trending trending(String metric, int k) {
    return reader.send(requests.trending(metric, k));
  }
}
