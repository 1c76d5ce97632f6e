package org.tallyring.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.v1.Anomalies;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.FilterScope;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;
import org.tallyring.topology.window.CalendarPeriod;
import org.tallyring.topology.window.WindowLevel;

/**
 * A query for {@link TallyringClient#query}. Without grouping or ranking it returns one total, of
 * all time. Immutable: each method returns a new query.
 *
 * <pre>{@code
 * Query.of("views").window(WindowSelection.last(Duration.ofDays(7))).where("country!=DE").rankKeys().k(20)
 * }</pre>
 *
 * <p>A malformed argument causes a {@link TallyringException} at once. The server checks limits and
 * combinations. docs/reference/queries.md defines the options.
 */
public final class Query {
  private final QueryRequest request;

  private Query(QueryRequest request) {
    this.request = request;
  }

  private static Query with(QueryRequest.Builder request) {
    return new Query(request.build());
  }

  /** The total of a metric. */
  public static Query of(String metric) {
    Arguments.checkMetric(metric);
    return with(QueryRequest.newBuilder().setMetric(metric));
  }

  /** The keys that were first active in each step, and how many were active in each later step. */
  public static Query cohorts(String metric, WindowLevel step) {
    return with(of(metric).step(step).request.toBuilder().setCohorts(true));
  }

  /** Cohorts by week, quarter or year. */
  public static Query cohorts(String metric, CalendarPeriod step) {
    return with(of(metric).step(step).request.toBuilder().setCohorts(true));
  }

  /**
   * The number of keys that were active in 2 to 8 metrics, in this order. A metric may be repeated;
   * each of its steps then needs a count of 1.
   */
  public static Query funnel(String... metrics) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_PARAMETER,
        metrics.length < 2 ? "steps: " + metrics.length + " (expected: at least 2 metrics)" : null);
    return with(QueryRequest.newBuilder().addAllFunnel(checked(metrics)));
  }

  /** Selects the time to read. */
  public Query window(WindowSelection window) {
    return with(request.toBuilder().setWindow(window.toSelector()));
  }

  /**
   * Adds filters, which must all hold: {@code country!=DE}, {@code country in (DE,FR)}, {@code
   * category under home}, {@code purchases>=10}, or with a comparison {@code compared.purchases>0}.
   * A metric with a minimum, a {@code last} metric, and any metric in {@code sales@all>0} have
   * their level at the end of the time. For a value from user input, use {@link #whereIn}.
   */
  public Query where(String... filters) {
    QueryRequest.Builder next = request.toBuilder();
    for (String filter : filters) {
      next.addAllWhere(Arguments.read(FilterText::parse, filter));
    }
    return with(next);
  }

  /** Adds the filter that a label or an attribute has one of these values, which are not parsed. */
  public Query whereIn(String label, String... values) {
    return where(label, Filter.Operator.OPERATOR_IN, values);
  }

  /** Adds the filter that an attribute is one of these paths, or below one. They are not parsed. */
  public Query whereUnder(String attribute, String... paths) {
    return where(attribute, Filter.Operator.OPERATOR_UNDER, paths);
  }

  private Query where(String name, Filter.Operator operator, String[] values) {
    return with(
        request.toBuilder()
            .addWhere(
                Filter.newBuilder()
                    .setName(name)
                    .setOperator(operator)
                    .addAllValues(List.of(values))));
  }

  /** Adds attributes to each row of a key, or to the total of a single key. */
  public Query show(String... attributes) {
    return with(request.toBuilder().addAllShow(List.of(attributes)));
  }

  /**
   * With {@link #ranksOf} or {@link #rankOf}, also ranks each key within its values of an
   * attribute.
   */
  public Query within(String attribute) {
    return with(request.toBuilder().setWithin(attribute));
  }

  /** With {@link #within}, also ranks each key within the ancestors of its values. */
  public Query allLevels() {
    return with(request.toBuilder().setAllLevels(true));
  }

  /** Does not apply label filters to included metrics and count conditions. */
  public Query filterMetricOnly() {
    return with(request.toBuilder().setFilterScope(FilterScope.FILTER_SCOPE_METRIC));
  }

  /** Reads only keys that start with a string. */
  public Query prefix(String prefix) {
    return with(request.toBuilder().setPrefix(Arguments.key(prefix)));
  }

  /** Reads only keys that contain a string. */
  public Query contains(String part) {
    return with(request.toBuilder().setContains(Arguments.key(part)));
  }

  /** Reads only keys that contain a string, ignoring case and accents. */
  public Query search(String part) {
    return with(request.toBuilder().setSearchBytes(Arguments.key(part)));
  }

  /** See {@link #except(Collection)}. */
  public Query except(String... keys) {
    return except(List.of(keys));
  }

  /**
   * Reads all keys but these, 0 to 10,000, such as banned players. The ranks of the others close
   * the gap.
   */
  public Query except(Collection<String> keys) {
    return with(request.toBuilder().addAllExcept(keys.stream().map(Arguments::key).toList()));
  }

  /** Reads only these keys, 1 to 10,000. */
  public Query keys(String... keys) {
    return keys(List.of(keys));
  }

  /** Reads only these keys, 1 to 10,000. */
  public Query keys(Collection<String> keys) {
    return with(request.toBuilder().clearKeys().addAllKeys(encoded(keys)));
  }

  private static List<ByteString> encoded(Collection<String> keys) {
    // The API reads an empty list as all keys.
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_SIZE,
        keys.isEmpty() ? "keys: none (expected: at least 1)" : null);
    return keys.stream().map(Arguments::key).toList();
  }

  /**
   * Groups by labels, by attributes, and by {@code hour_of_day} or {@code weekday}. {@code
   * category:2} groups by the first two levels of an attribute's paths.
   */
  public Query by(String... dimensions) {
    return with(request.toBuilder().clearBy().addAllBy(List.of(dimensions)));
  }

  /** Groups by minute, hour, day or month. */
  public Query step(WindowLevel step) {
    return with(withoutStep().setStep(Windows.window(step)));
  }

  /** Groups by week, quarter or year. */
  public Query step(CalendarPeriod step) {
    return with(withoutStep().setStep(Windows.window(step)));
  }

  /** Groups by steps of a length, which must be a multiple of the metric's base resolution. */
  public Query step(Duration length) {
    return with(Selections.withStep(withoutStep(), length));
  }

  /** Groups by the buckets of the metric's base resolution. */
  public Query stepByBucket() {
    return with(withoutStep().setStep(Window.WINDOW_BUCKET));
  }

  /**
   * Groups by the shortest of hour, day and month that is retained for the whole time. {@link
   * Label#level} is the chosen step.
   */
  public Query autoStep() {
    return with(withoutStep().setStep(Window.WINDOW_HOUR).setAutoStep(true));
  }

  private QueryRequest.Builder withoutStep() {
    return request.toBuilder().clearStepLength().clearAutoStep();
  }

  /** Ranks the keys within each group. */
  public Query rankKeys() {
    return with(request.toBuilder().setRankKeys(true));
  }

  /** Ranks the top keys of the whole time in every step, as the lines of a chart need. */
  public Query topOverall() {
    return with(request.toBuilder().setRankKeys(true).setTopOverall(true));
  }

  /** Adds the counts of at most 8 other metrics to each row. */
  public Query include(String... metrics) {
    List<String> names = List.of(metrics);
    names.forEach(name -> Arguments.checkMetric(FilterText.withoutAll(name)));
    return with(request.toBuilder().addAllInclude(names));
  }

  /**
   * Ranks by a weighted sum, {@code 0.1*views+10*purchases}, or a ratio, {@code purchases/views}.
   */
  public Query score(String score) {
    return with(Arguments.read(text -> CriterionText.rankBy(text, request.toBuilder()), score));
  }

  /** Adds the number of matching keys to each group. */
  public Query countKeys() {
    return with(request.toBuilder().setCountKeys(true));
  }

  /**
   * Also ranks and counts the keys whose count or weighted sum is 0: all keys of the namespace that
   * pass the filters.
   */
  public Query zeros() {
    return with(request.toBuilder().setZeros(true));
  }

  /** Counts the keys that took the steps of a funnel in any order, which is exact. */
  public Query anyOrder() {
    return with(request.toBuilder().setAnyOrder(true));
  }

  /** Adds the values of an earlier time to each row. */
  public Query compare(EarlierTime time) {
    return with(request.toBuilder().clearComparePrevious().setCompare(time.toProto()));
  }

  /** Compares with the whole previous window, even if the selected one is in progress. */
  public Query comparePrevious() {
    return with(request.toBuilder().clearCompare().setComparePrevious(true));
  }

  /**
   * Sets the number of keys per group, or else of label values: 1 to 1,000. The default is 10, or
   * 1,000 label values with {@link #keys(String...)}.
   */
  public Query k(int k) {
    Arguments.checkK(k);
    return with(request.toBuilder().setK(k));
  }

  /** Ranks the lowest value first. */
  public Query ascending() {
    return with(request.toBuilder().setAscending(true).clearDescending());
  }

  /** Ranks the highest value first. That is the default, except for a {@code min} metric. */
  public Query descending() {
    return with(request.toBuilder().setDescending(true).clearAscending());
  }

  /**
   * Ranks equal values by their event time, earliest first; for a {@code max}, {@code min} or
   * {@code last} metric.
   */
  public Query firstTies() {
    return with(request.toBuilder().setTies(Ties.TIES_FIRST));
  }

  /** Ranks only these keys, such as a player's friends, and returns up to 1,000 of them. */
  public Query among(Collection<String> keys) {
    Query board = keys(keys).rankKeys();
    return request.hasK() || request.hasPageSize()
        ? board
        : board.k(Math.min(keys.size(), Limits.RANKED_KEYS));
  }

  /** Skips rows before the first {@link #page}: 500 starts at rank 501. */
  public Query offset(int rows) {
    return with(request.toBuilder().setOffset(rows));
  }

  /** Gives equal values the same rank: 1, 2, 2, 4. */
  public Query equalTies() {
    return with(request.toBuilder().setTies(Ties.TIES_EQUAL));
  }

  /** Returns a key and 0 to 100 rows on each side of it, instead of the top keys. */
  public Query rankOf(String key, int neighbors) {
    return with(request.toBuilder().setRankOf(Arguments.key(key)).setNeighbors(neighbors));
  }

  /**
   * Returns a value of the label in {@link #by} and 0 to 100 rows on each side of it, instead of
   * the top values. The values of several labels are separated by commas. The {@code keys()} of the
   * result's total is the number of ranked values.
   */
  public Query rankOfValue(String value, int neighbors) {
    return with(
        request.toBuilder().setRankOfValueBytes(Arguments.key(value)).setNeighbors(neighbors));
  }

  /**
   * Returns 1 to 1,000 keys in the given order, each with its count and without a rank. They
   * replace those of {@link #keys(Collection)}.
   */
  public Query countsOf(Collection<String> keys) {
    return with(keys(keys).request.toBuilder().setEachKey(true));
  }

  /** See {@link #ranksOf(Collection)}. */
  public Query ranksOf(String... keys) {
    return ranksOf(List.of(keys));
  }

  /**
   * Returns 1 to 1,000 keys in the given order, each with its rank among all keys, or with rank 0
   * if it has none. Excludes {@link #rankOf}, {@link #by} and steps.
   */
  public Query ranksOf(Collection<String> keys) {
    return with(request.toBuilder().clearRanksOf().addAllRanksOf(encoded(keys)));
  }

  /**
   * Returns a page of the whole ranking.
   *
   * @param size the number of rows; more than 1,000 means 1,000
   * @param token empty for the first page, then {@link QueryResult#nextPageToken}
   */
  public Query page(int size, String token) {
    return with(request.toBuilder().setPageSize(size).setPageToken(token));
  }

  /** Ranks by growth. The window is an hour, a day or a week; the default is the current hour. */
  public Query trending() {
    return with(request.toBuilder().setTrend(request.getTrend()));
  }

  /** Ranks by growth, and omits rows with a lower count. The default is 10. */
  public Query trending(long minCount) {
    return with(request.toBuilder().setTrend(request.getTrend().toBuilder().setMinCount(minCount)));
  }

  /** Ranks an hour by its growth over the 1 to 168 hours right before it. */
  public Query baselineHours(int hours) {
    return with(
        request.toBuilder().setTrend(request.getTrend().toBuilder().setBaselineHours(hours)));
  }

  /** Adds the usual count and its band to each step of an hour or a day. */
  public Query expected() {
    return with(request.toBuilder().setExpected(true));
  }

  /**
   * Returns only the unusual steps, with their usual counts and scores. The default step is an
   * hour.
   */
  public Query anomalies() {
    QueryRequest.Builder next = request.toBuilder().setAnomalies(request.getAnomalies());
    return with(
        request.getStep() == Window.WINDOW_UNSPECIFIED ? next.setStep(Window.WINDOW_HOUR) : next);
  }

  /** As {@link #anomalies()}, from an absolute score of 1 to 100 instead of 3. */
  public Query anomalies(double minScore) {
    return with(request.toBuilder().setAnomalies(Anomalies.newBuilder().setMinScore(minScore)))
        .anomalies();
  }

  /**
   * Omits ranges that do not respond, instead of retrying, and increments whose label values are
   * {@linkplain QueryResult#unknown unknown}, instead of failing. See {@link Label#isComplete}.
   */
  public Query allowPartial() {
    return with(request.toBuilder().setAllowPartial(true).clearRequireComplete());
  }

  /** Retries until the deadline while ranges are missing. This is the default. */
  public Query requireComplete() {
    return with(request.toBuilder().setRequireComplete(true).clearAllowPartial());
  }

  /** The query as a message of the API, without the namespace, which the client adds. */
  public QueryRequest toProto() {
    return request;
  }

  private static List<String> checked(String... metrics) {
    List<String> names = List.of(metrics);
    names.forEach(Arguments::checkMetric);
    return names;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Query that && request.equals(that.request);
  }

  @Override
  public int hashCode() {
    return request.hashCode();
  }

  @Override
  public String toString() {
    return request.toString();
  }
}
