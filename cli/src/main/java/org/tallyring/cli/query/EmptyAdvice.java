package org.tallyring.cli.query;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.proto.v1.Window;
import org.tallyring.proto.v1.WindowSelector;
import org.tallyring.proto.window.Selections;
import org.tallyring.proto.window.Windows;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.text.EmptyResult;

/** Suggests what to change in a query whose result is empty. */
final class EmptyAdvice {
  private static final String DEFAULT_MIN_COUNT = "10";

  private EmptyAdvice() {}

  /** The advice; absent if the result has counts, or if 0 is an ordinary result of the query. */
  static Optional<String> of(Result result) {
    QueryRequest request = result.request();
    QueryRow root = result.response().getTotal();
    if (result.lacksRanges()) {
      return Optional.empty();
    }
    if (request.hasTrend()) {
      return root.getRowsCount() == 0 ? Optional.of(nothingRises(request)) : Optional.empty();
    }
    if (request.hasAnomalies()) {
      return root.getRowsCount() > 0
          ? Optional.empty()
          : Optional.of(
              root.getCount() == 0
                  ? "nothing was counted in this time; check the key and the filters"
                  : "no step is unusual; a lower --min-score lists more");
    }
    boolean ranksKeys = result.has(Dimension.Kind.KIND_KEY) && !RequestChecks.hasRanks(request);
    if (ranksKeys
        ? !result.leaves().isEmpty()
        : (root.getCount() != 0 || root.getKeys() > 0 || (result.hasValues() && root.hasCount()))) {
      return Optional.empty();
    }
    Optional<String> filters =
        EmptyResult.labelFilters(request, result.response()).map(EmptyAdvice::noSuchValues);
    boolean isTotal = result.response().getDimensionsCount() == 0 && request.getKeysCount() == 0;
    return filters.isEmpty()
            && (ranksKeys || isTotal)
            && request.getPageToken().isEmpty()
            && request.getOffset() == 0
        ? Optional.of(noKeys(result))
        : filters;
  }

  private static String nothingRises(QueryRequest request) {
    String minCount =
        request.getTrend().getDecimalMinCount().isEmpty()
            ? DEFAULT_MIN_COUNT
            : request.getTrend().getDecimalMinCount();
    Window window = request.getWindow().getWindow();
    return (request.getAscending() ? "no key with a usual count of " : "no key with a count of ")
        + minCount
        + " or more this "
        + (window == Window.WINDOW_UNSPECIFIED ? "hour" : Windows.name(window))
        + (request.getAscending() ? " is falling" : " is trending")
        + (new BigDecimal(minCount).compareTo(BigDecimal.ONE) > 0
            ? "; --min-count 1 includes lower counts"
            : "");
  }

  private static String noSuchValues(List<Filter> filters) {
    return "nothing was counted with "
        + EmptyResult.text(filters)
        + " in this time; --by "
        + filters.get(0).getName()
        + " lists the values with their exact spelling";
  }

  private static String noKeys(Result result) {
    QueryRequest request = result.request();
    WindowSelector window = request.getWindow();
    if (request.getWhereCount() > 0) {
      return "no key meets the conditions of --where in this time; without it all keys are shown";
    }
    if (!request.getPrefix().isEmpty()
        || !request.getContains().isEmpty()
        || !request.getSearch().isEmpty()) {
      return "no key that was counted in this time matches --prefix and --contains; both are case-sensitive";
    }
    if (request.getExceptCount() > 0) {
      return "no key other than those of --except was counted in this time";
    }
    if (request.hasRatio()) {
      return "no key has a count of "
          + request.getRatio().getDenominator()
          + " in this time, so no key has a ratio";
    }
    if (Selections.isDateRange(window)) {
      return "nothing was counted in this date range; --end is exclusive, --window all shows everything";
    }
    if (window.hasLast()) {
      return "nothing was counted in this span; --at 2012-07-04 moves its end to the past,"
          + " --window all shows everything";
    }
    if (RequestChecks.isAllTime(window)) {
      return "nothing is counted in "
          + result.response().getMetric()
          + " yet; add counts with `tally record KEY` or `tally replay FILE`, or check the"
          + " other metrics with `tally metric list`";
    }
    return "nothing was counted in this window; "
        + (window.getCurrent() ? "" : "--at current shows the open one, ")
        + "--at 2012-07-04 shows a past one, --window all shows everything";
  }
}
