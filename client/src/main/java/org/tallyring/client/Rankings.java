package org.tallyring.client;

import java.util.function.Consumer;
import org.tallyring.proto.v1.ErrorReason;

/**
 * The rankings of the client's namespace. One of the servers that the client was given must be an
 * aggregator. All methods throw a {@link TallyringException} if the arguments are not valid, no
 * server is an aggregator, or there is no answer before the deadline. Rankings have what was
 * recorded about a quarter of a second after counts do. Thread-safe.
 */
public final class Rankings {

  private final Reader reader;
  private final RankingQuestions questions;

  Rankings(Reader reader) {
    this.reader = reader;
    questions = new RankingQuestions(reader.namespace());
  }

  /** The best keys. */
  public TopK top(TopKQuery query) {
    return reader.ask(questions.top(query));
  }

  /**
   * The best keys now, and again whenever they have changed, until the watch is closed. It goes on
   * through restarts of servers.
   *
   * @param listener called on a thread of the client, one call at a time; if it is slow it gets the
   *     newest ranking, not each
   * @throws TallyringException with BAD_PARAMETER if the query compares with an earlier time
   */
  public TopKWatch watch(TopKQuery query, Consumer<TopK> listener) {
    Refusals.refuse(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        query.isCompared()
            ? "compare: given (expected: only for a ranking that is asked for once)"
            : null);
    return new TopKWatch(
        reader.watch(new RankingQuestions(reader.namespace()).watch(query), listener));
  }

  /**
   * Where a key stands among all keys.
   *
   * @param neighbors how many rows to show above it and below it, each 0 to 100
   */
  public KeyRank rank(String metric, String key, WindowSelection window, int neighbors) {
    return reader.ask(questions.rank(metric, key, window, neighbors));
  }

  /**
   * A page of the ranking of all keys, as it was at the first page.
   *
   * @param size how many rows, 1 to {@value TallyringClient#MAX_K}
   * @param pageToken the {@link RankingPage#nextPageToken} of the page before, good for a minute;
   *     empty for the first page
   * @throws TallyringException also with CURSOR_EXPIRED, after which to begin again
   */
  public RankingPage page(String metric, WindowSelection window, int size, String pageToken) {
    return reader.ask(questions.page(metric, window, size, pageToken));
  }

  /**
   * How the counts of all keys spread over the values of a label of the metric.
   *
   * @param by the label, such as "country"
   * @param rows how many values at most, 1 to {@value TallyringClient#MAX_K}; the others are added
   *     up
   */
  public Breakdown breakdown(String metric, String by, WindowSelection window, int rows) {
    return breakdown(BreakdownQuery.of(metric, window).rows(rows).by(by));
  }

  /** How the count of one key spreads over the values of a label of the metric. */
  public Breakdown breakdownOf(String metric, String key, String by, WindowSelection window) {
    return breakdown(BreakdownQuery.of(metric, window).by(by).rows(TallyringClient.MAX_K).key(key));
  }

  /** Counts of labels, also of those increments alone that have certain values. */
  public Breakdown breakdown(BreakdownQuery query) {
    return reader.ask(questions.breakdown(query));
  }

  /**
   * The keys that grow most in this hour, against the 24 hours before it.
   *
   * @param k how many, 1 to {@value TallyringClient#MAX_K}
   */
  public Trending trending(String metric, int k) {
    return reader.ask(questions.trending(metric, k));
  }
}
