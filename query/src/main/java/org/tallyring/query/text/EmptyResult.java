package org.tallyring.query.text;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.tallyring.proto.criterion.FilterText;
import org.tallyring.proto.v1.Filter;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;

/**
 * Explains empty results. A label value may be any string, so a typo such as {@code country=>DE}
 * cannot be rejected.
 */
public final class EmptyResult {

  private EmptyResult() {}

  /** The filters on label values, if nothing was counted with them. */
  public static Optional<List<Filter>> labelFilters(QueryRequest request, QueryResponse response) {
    if (request.getWhereCount() == 0
        || (response.getLabel().getValues()
            ? response.hasTotalCount()
            : !response.hasTotalCount() || response.getTotalCount() != 0)) {
      return Optional.empty();
    }
    List<Filter> filters =
        request.getWhereList().stream()
            .filter(filter ->
                (filter.getOperator() == Filter.Operator.OPERATOR_IN
                        || filter.getOperator() == Filter.Operator.OPERATOR_UNDER)
                    && filter.getValuesList().stream()
                        .anyMatch(value -> FilterText.integer(value).isEmpty()))
            .sorted(Comparator.comparing(Filter::getName))
            .toList();
    return filters.isEmpty() ? Optional.empty() : Optional.of(filters);
  }

  /** Filters as they are written. */
  public static String text(List<Filter> filters) {
    return filters.stream().map(FilterText::format).collect(Collectors.joining(","));
  }
}
