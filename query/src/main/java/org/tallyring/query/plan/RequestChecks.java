package org.tallyring.query.plan;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.limit.Limits;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.CompareWith;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.FilterScope;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryRequestOrBuilder;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.ScoreTerm;
import org.tallyring.proto.v1.Ties;
import org.tallyring.proto.v1.Trend;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.topology.name.KeyRules;

/**
 * The checks of a query that need no namespace definition, so that clients can make them too.
 *
 * <p>Options conflict where the result would have no meaning. A page continues one ranking, and a
 * label value is one row of one ranking. A trend is a score and a comparison already. Usual counts
 * model one series, and cohorts and funnels count keys.
 */
public final class RequestChecks {

  /** Maximum number of neighbors on each side of a key. */
  public static final int MAX_NEIGHBORS = 100;

  /** The longest baseline of an hour, in hours. */
  public static final int MAX_BASELINE_HOURS = 168;

  private static final int MAX_PARTS = 8;
  private static final int MAX_FILTERS = 16;
  private static final int MAX_VALUES = 1_000;
  private static final int MAX_KEYS = 10_000;

  /** Keeps the sum of eight products with counts within 128 bits. */
  private static final long MAX_WEIGHT_MICROS = 1_000_000_000_000_000L;

  private RequestChecks() {}

  /**
   * Checks limits, and options that exclude each other.
   *
   * @throws io.grpc.StatusRuntimeException INVALID_ARGUMENT
   */
  public static void check(QueryRequest request) {
    checkNumbers(request);
    checkKeys(request);
    checkMetrics("include", request.getIncludeList());
    checkMetrics("score", request.getScoreList().stream().map(ScoreTerm::getMetric).toList());
    checkSize("steps", request.getFunnelCount(), MAX_PARTS);
    for (ScoreTerm term : request.getScoreList()) {
      long weight = term.getWeightMicros();
      if (weight == 0 || weight > MAX_WEIGHT_MICROS || weight < -MAX_WEIGHT_MICROS) {
        throw QueryErrors.invalid(
            "score",
            "weight of " + term.getMetric() + " " + weight + " millionths",
            "not 0, from -10^15 to 10^15");
      }
    }
    checkSize("where", request.getWhereCount(), MAX_FILTERS);
    request.getWhereList().forEach(RequestChecks::checkFilter);
    checkSize("show", request.getShowCount(), AttributeRules.MAX_ATTRIBUTES);
    checkCombinations(request);
  }

  private static void checkNumbers(QueryRequest request) {
    if (request.hasK() && (request.getK() < 1 || request.getK() > Limits.RANKED_KEYS)) {
      throw QueryErrors.invalid(
          ErrorReason.ERROR_REASON_BAD_K, "k", request.getK(), "1.." + Limits.RANKED_KEYS);
    }
    if (request.getNeighbors() < 0 || request.getNeighbors() > MAX_NEIGHBORS) {
      throw QueryErrors.invalid("neighbors", request.getNeighbors(), "0.." + MAX_NEIGHBORS);
    }
    if (request.hasPageSize() && request.getPageSize() < 1) {
      throw QueryErrors.invalid(
          ErrorReason.ERROR_REASON_BAD_SIZE, "page_size", request.getPageSize(), "at least 1");
    }
    if (request.getOffset() < 0 || request.getOffset() > Integer.MAX_VALUE) {
      throw QueryErrors.invalid("offset", request.getOffset(), "0.." + Integer.MAX_VALUE);
    }
    double minScore = request.getAnomalies().getMinScore();
    // Negated, so that NaN is rejected too.
    if (request.getAnomalies().hasMinScore() && !(minScore >= 1 && minScore <= 100)) {
      throw QueryErrors.invalid("min_score", minScore, "1..100");
    }
    Trend trend = request.getTrend();
    if (trend.hasBaselineHours()
        && (trend.getBaselineHours() < 1 || trend.getBaselineHours() > MAX_BASELINE_HOURS)) {
      throw QueryErrors.invalid(
          "baseline_hours", trend.getBaselineHours(), "1.." + MAX_BASELINE_HOURS);
    }
    String decimal = trend.getDecimalMinCount();
    if (!decimal.isEmpty()
        && Decimals.parse(decimal).filter(number -> number.signum() > 0).isEmpty()) {
      throw QueryErrors.invalid("min_count", decimal, "a number above 0");
    }
    if (trend.hasMinCount() && trend.getMinCount() < 1) {
      throw QueryErrors.invalid("min_count", trend.getMinCount(), "at least 1");
    }
    if (request.getTies() == Ties.UNRECOGNIZED) {
      throw QueryErrors.invalid("ties", request.getTiesValue(), "a known value");
    }
    if (request.getFilterScope() == FilterScope.UNRECOGNIZED) {
      throw QueryErrors.invalid("filter_scope", request.getFilterScopeValue(), "a known value");
    }
  }

  private static void checkKeys(QueryRequest request) {
    checkSize("key", request.getKeysCount(), MAX_KEYS);
    request.getKeysList().forEach(key -> checkKey("key", key));
    checkSize("except", request.getExceptCount(), MAX_KEYS);
    request.getExceptList().forEach(key -> checkKey("except", key));
    checkSize("key", request.getRanksOfCount(), Limits.RANKED_KEYS);
    request.getRanksOfList().forEach(key -> checkKey("key", key));
    Map.of(
            "key",
            request.getRankOf(),
            "prefix",
            request.getPrefix(),
            "contains",
            request.getContains(),
            "search",
            request.getSearchBytes(),
            "value",
            request.getRankOfValueBytes())
        .forEach((name, bytes) -> {
          if (!bytes.isEmpty()) {
            checkKey(name, bytes);
          }
        });
  }

  /** Rejects bytes that no key can have. */
  public static void checkKey(String name, ByteString key) {
    String violation = KeyRules.violation(name, key.toByteArray(), 0, key.size());
    if (violation != null) {
      throw Errors.invalid(ErrorReason.ERROR_REASON_BAD_KEY, name, violation);
    }
  }

  private static void checkMetrics(String name, List<String> metrics) {
    checkSize(name, metrics.size(), MAX_PARTS);
    Set<String> seen = new HashSet<>();
    for (String metric : metrics) {
      if (!seen.add(metric)) {
        throw QueryErrors.invalid(name, metric + " twice", "each metric once");
      }
    }
  }

  private static void checkFilter(Filter filter) {
    if (filter.getOperator() == Filter.Operator.OPERATOR_UNSPECIFIED
        || filter.getOperator() == Filter.Operator.UNRECOGNIZED) {
      throw QueryErrors.invalid("where", filter.getName(), "one of >= <= > < = != in under");
    }
    int max = FilterText.isOrdering(filter.getOperator()) ? 1 : MAX_VALUES;
    if (filter.getValuesCount() < 1 || filter.getValuesCount() > max) {
      throw QueryErrors.invalid(
          "where", filter.getValuesCount() + " values for " + filter.getName(), "1.." + max);
    }
  }

  private static void checkSize(String name, int size, int max) {
    if (size > max) {
      throw QueryErrors.invalid(name, size, "at most " + max);
    }
  }

  private static void checkCombinations(QueryRequest request) {
    String ranks = request.getRanksOfCount() > 0 ? "ranks_of" : "rank_of";
    Map<String, Boolean> given = new HashMap<>();
    given.put("k", request.hasK());
    given.put("by", request.getByCount() > 0 || request.getRankKeys());
    given.put("step", request.getStep() != Window.WINDOW_UNSPECIFIED);
    given.put("include", request.getIncludeCount() > 0);
    given.put("score", request.getScoreCount() > 0 || request.hasRatio());
    given.put("keys", request.getCountKeys());
    given.put("compare", isCompared(request));
    given.put(ranks, hasRanks(request));
    given.put("page_size", isPaged(request));
    given.put("trending", request.hasTrend());
    given.put("cohorts", request.getCohorts());
    given.put("funnel", request.getFunnelCount() > 0);
    exclude(given, "page_size", isPaged(request), "k", "step", ranks);
    if (hasRankOfValue(request) && hasRanks(request)) {
      throw QueryErrors.conflict("value", "the rank of a key; name either a key or a label value");
    }
    exclude(given, "value", hasRankOfValue(request), "step", "keys", "page_size", "trending");
    if (hasRankOfValue(request) && request.getByCount() == 0) {
      throw QueryErrors.invalid(
          "value", request.getRankOfValue(), "only together with by, which names its label");
    }
    exclude(given, "top", request.getTopOverall(), ranks);
    if (request.hasStepLength() && request.getStep() != Window.WINDOW_BUCKET) {
      throw QueryErrors.conflict("step_length", "a step other than WINDOW_BUCKET");
    }
    if (request.getAutoStep() && request.getStep() != Window.WINDOW_HOUR) {
      throw QueryErrors.conflict("auto_step", "a step other than WINDOW_HOUR");
    }
    exclude(given, "zeros", request.getZeros(), "trending", "cohorts", "funnel");
    exclude(given, "trending", request.hasTrend(), "step", "score", "compare");
    exclude(given, "expected", request.getExpected(), "by", "score", ranks, "cohorts");
    exclude(given, "anomalies", request.hasAnomalies(), "by", "score", ranks, "cohorts");
    if (hasExpected(request)
        && request.getStep() != Window.WINDOW_HOUR
        && request.getStep() != Window.WINDOW_DAY) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW, "step", "step: usual counts need hour or day");
    }
    exclude(
        given,
        "cohorts",
        request.getCohorts(),
        "by",
        "include",
        "score",
        "keys",
        "compare",
        ranks,
        "page_size",
        "trending");
    exclude(
        given,
        "funnel",
        request.getFunnelCount() > 0,
        "by",
        "step",
        "include",
        "score",
        "keys",
        "compare",
        ranks,
        "page_size",
        "trending",
        "cohorts");
    if (request.getRanksOfCount() > 0 && (!request.getRankOf().isEmpty() || !isFlat(request))) {
      throw QueryErrors.conflict("ranks of several keys", "rank_of, neighbors, by or step");
    }
    checkKeyDetails(request, given);
    if (request.getAscending() && request.getDescending()) {
      throw QueryErrors.conflict("ascending", "descending");
    }
    if (request.getScoreCount() > 0 && request.hasRatio()) {
      throw QueryErrors.conflict("score", "a ratio");
    }
    if (request.getComparePrevious()
        && request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED) {
      throw QueryErrors.conflict("compare", "compare_previous");
    }
    if (request.getComparePrevious() && request.getStep() != Window.WINDOW_UNSPECIFIED) {
      throw QueryErrors.conflict("compare=previous", "step; use compare=period");
    }
    if (request.getAnyOrder() && request.getFunnelCount() == 0) {
      throw QueryErrors.invalid("order", "any", "only in a funnel");
    }
    if (request.getFunnelCount() == 1) {
      throw QueryErrors.invalid("steps", request.getFunnel(0), "2 to " + MAX_PARTS + " metrics");
    }
    if (request.getCohorts() && request.getStep() == Window.WINDOW_UNSPECIFIED) {
      throw QueryErrors.invalid("step", "none", "a step, for cohorts");
    }
  }

  private static void checkKeyDetails(QueryRequest request, Map<String, Boolean> given) {
    boolean within = !request.getWithin().isEmpty();
    if (within && !hasRanks(request)) {
      throw QueryErrors.invalid("within", request.getWithin(), "only for the ranks of keys");
    }
    if (within && request.getByCount() > 0) {
      throw QueryErrors.conflict("within", "by");
    }
    exclude(given, "within", within, "step");
    if (request.getAllLevels() && !within) {
      throw QueryErrors.invalid("levels", "all", "only together with within");
    }
    if (request.getEachKey()) {
      if (request.getKeysCount() < 1 || request.getKeysCount() > Limits.RANKED_KEYS) {
        throw QueryErrors.invalid(
            "key", request.getKeysCount() + " keys", "1.." + Limits.RANKED_KEYS);
      }
      String name = "counts of several keys";
      if (request.getByCount() > 0 || hasRanks(request)) {
        throw QueryErrors.conflict(name, "by or compare");
      }
      exclude(
          given,
          name,
          true,
          "k",
          "step",
          "include",
          "score",
          "compare",
          "page_size",
          "trending",
          "cohorts",
          "funnel");
    }
  }

  private static void exclude(
      Map<String, Boolean> given, String name, boolean isGiven, String... others) {
    for (String other : others) {
      if (isGiven && given.getOrDefault(other, false)) {
        throw QueryErrors.conflict(name, other);
      }
    }
  }

  /** Whether a query returns the ranks of named keys. */
  public static boolean hasRanks(QueryRequestOrBuilder request) {
    return !request.getRankOf().isEmpty() || request.getRanksOfCount() > 0;
  }

  /** Whether a query returns the rank of a label value. */
  public static boolean hasRankOfValue(QueryRequestOrBuilder request) {
    return !request.getRankOfValue().isEmpty();
  }

  /** Whether a query returns the rank of one key or label value, with its neighbors. */
  public static boolean hasOneRank(QueryRequestOrBuilder request) {
    return !request.getRankOf().isEmpty() || hasRankOfValue(request);
  }

  /** Whether a row is the one whose rank a query returns, and not a neighbor. */
  public static boolean isRequested(QueryRequestOrBuilder request, QueryRow row) {
    return hasRankOfValue(request)
        ? row.getValue().equals(request.getRankOfValue())
        : row.getKey().equals(request.getRankOf());
  }

  /** The keys whose ranks a query returns, in its order. */
  public static List<ByteString> rankedKeys(QueryRequestOrBuilder request) {
    return request.getRankOf().isEmpty() ? request.getRanksOfList() : List.of(request.getRankOf());
  }

  /** Whether a query of ranks returns just one row for each key. */
  public static boolean isFlat(QueryRequestOrBuilder request) {
    return request.getNeighbors() == 0
        && request.getByCount() == 0
        && request.getStep() == Window.WINDOW_UNSPECIFIED;
  }

  /** Whether a result may lack ranges. */
  public static boolean allowsPartial(QueryRequest request) {
    return request.getAllowPartial() && !request.getRequireComplete();
  }

  /** Whether a query returns a page of a ranking. */
  public static boolean isPaged(QueryRequestOrBuilder request) {
    return request.hasPageSize() || !request.getPageToken().isEmpty() || request.getOffset() != 0;
  }

  /** Whether the points of a series have usual counts. */
  public static boolean hasExpected(QueryRequestOrBuilder request) {
    return request.getExpected() || request.hasAnomalies();
  }

  /** Whether a query is compared with an earlier time. */
  public static boolean isCompared(QueryRequestOrBuilder request) {
    return request.getComparePrevious()
        || request.getCompare() != CompareWith.COMPARE_WITH_UNSPECIFIED;
  }

  /** Whether a selector means all time, explicitly or by default. */
  public static boolean isAllTime(WindowSelector window) {
    return !window.hasLast()
        && !Selections.isDateRange(window)
        && (window.getWindow() == Window.WINDOW_ALL
            || window.getWindow() == Window.WINDOW_UNSPECIFIED);
  }

  /** The note for a selector whose {@code at} has no effect. */
  public static Optional<String> ignoredAt(WindowSelector window) {
    // Clients have always selected all time as the current window of that kind.
    boolean ignored =
        isAllTime(window)
            && window.getAtCase() != WindowSelector.AtCase.AT_NOT_SET
            && !(window.getCurrent() && window.getWindow() == Window.WINDOW_ALL);
    return ignored
        ? Optional.of("at has no effect on all time; add window or last")
        : Optional.empty();
  }
}
