package org.tallyring.query.text;

import com.google.protobuf.Timestamp;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.v1.AttributeValue;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.scan.LabelGroups;
import org.tallyring.topology.name.SpreadsheetText;

/**
 * The result of a query as a flat table: one row per innermost row of the tree, led by the values
 * of its dimensions. A cell is a string, a number, or an empty string where there is no value.
 */
public record ResultTable(List<String> columns, List<List<Object>> rows) {

  /** A column, as a function of the path from the root to a row. */
  private record Column(String name, Function<List<QueryRow>, Object> cell) {}

  public static ResultTable of(QueryRequest request, QueryResponse response) {
    List<Column> columns = dimensions(request, response);
    if (RequestChecks.hasRankOfValue(request)) {
      columns.add(0, ofRow("rank", QueryRow::getRank));
    }
    Dimension.Kind innermost =
        response.getDimensionsCount() == 0
            ? Dimension.Kind.KIND_UNSPECIFIED
            : response.getDimensions(response.getDimensionsCount() - 1).getKind();
    if (request.getCohorts() || request.getFunnelCount() > 0) {
      columns.add(ofRow("users", QueryRow::getCount));
    } else {
      List<Column> measures = measures(request, response, innermost != Dimension.Kind.KIND_KEY);
      columns.addAll(measures);
      if (RequestChecks.isCompared(request)) {
        if (innermost == Dimension.Kind.KIND_KEY || innermost == Dimension.Kind.KIND_LABEL) {
          columns.add(compared(ofRow("rank", QueryRow::getRank)));
        }
        measures(
                request.toBuilder().clearExpected().clearAnomalies().build(),
                response,
                innermost != Dimension.Kind.KIND_KEY)
            .forEach(measure -> columns.add(compared(measure)));
      }
    }
    if (endsWithRank(request, response)) {
      columns.add(ofRow("rank", QueryRow::getRank));
    }
    if (innermost == Dimension.Kind.KIND_KEY || request.getKeysCount() == 1) {
      columns.addAll(details(request, innermost == Dimension.Kind.KIND_KEY));
    }
    List<List<Object>> rows =
        paths(List.of(response.getTotal()), response.getDimensionsCount())
            .map(path -> columns.stream().map(column -> column.cell().apply(path)).toList())
            .toList();
    return new ResultTable(columns.stream().map(Column::name).toList(), rows);
  }

  /** Whether it is a page of label values. Their rank comes last, after the released columns. */
  public static boolean endsWithRank(QueryRequest request, QueryResponse response) {
    return RequestChecks.isPaged(request)
        && response.getDimensionsCount() == 1
        && response.getDimensions(0).getKind() == Dimension.Kind.KIND_LABEL;
  }

  private static Stream<List<QueryRow>> paths(List<QueryRow> path, int depth) {
    return depth == 0
        ? Stream.of(path)
        : path.get(path.size() - 1).getRowsList().stream()
            .flatMap(
                row -> paths(Stream.concat(path.stream(), Stream.of(row)).toList(), depth - 1));
  }

  private static List<Column> dimensions(QueryRequest request, QueryResponse response) {
    Function<Timestamp, String> boundaries = MetadataFields.boundaries(response.getLabel());
    List<Column> columns = new ArrayList<>();
    for (int i = 0; i < response.getDimensionsCount(); i++) {
      int depth = i + 1;
      Dimension dimension = response.getDimensions(i);
      switch (dimension.getKind()) {
        case KIND_KEY -> {
          if (!request.getEachKey()) {
            columns.add(ofRow("rank", QueryRow::getRank));
          }
          columns.add(ofRow("key", row -> row.getKey().toStringUtf8()));
        }
        case KIND_TIME ->
            columns.add(
                new Column("start", path -> boundaries.apply(path.get(depth).getStartTime())));
        case KIND_COHORT ->
            columns.add(
                new Column("cohort", path -> boundaries.apply(path.get(depth).getStartTime())));
        case KIND_FUNNEL_STEP -> columns.add(ofRow("step", QueryRow::getValue));
        case KIND_LABEL -> {
          List<String> names = LabelGroups.names(dimension.getName());
          for (String name : names) {
            int index = names.indexOf(name);
            columns.add(
                new Column(
                    name,
                    path ->
                        names.size() == 1
                            ? path.get(depth).getValue()
                            : path.get(depth).getValues(index)));
          }
        }
        default -> columns.add(new Column(dimension.getName(), path -> path.get(depth).getValue()));
      }
    }
    return columns;
  }

  private static List<Column> measures(
      QueryRequest request, QueryResponse response, boolean ofGroups) {
    ResultAmounts amounts = new ResultAmounts(response);
    List<Column> columns =
        new ArrayList<>(
            List.of(ofRow("count", row -> Objects.requireNonNullElse(amounts.of(row), ""))));
    if (request.hasTrend()) {
      columns.add(ofRow("baseline_count", row -> amounts.of(row.getBaselineCount())));
      columns.add(
          ofRow(
              "baseline_mean",
              row ->
                  BigDecimal.valueOf(amounts.baselineMean(row))
                      .setScale(
                          Math.max(2, response.getLabel().getScale()), RoundingMode.HALF_UP)));
    }
    BiConsumer<String, ToLongFunction<QueryRow>> addUsual =
        (name, field) ->
            columns.add(
                ofRow(name, row -> Objects.requireNonNullElse(amounts.usual(row, field), "")));
    if (RequestChecks.hasExpected(request)) {
      addUsual.accept("expected", QueryRow::getExpected);
    }
    if (request.getExpected() && !request.hasAnomalies()) {
      addUsual.accept("low", QueryRow::getLow);
      addUsual.accept("high", QueryRow::getHigh);
    }
    if (request.hasTrend()
        || request.hasAnomalies()
        || request.hasRatio()
        || request.getScoreCount() > 0) {
      columns.add(
          ofRow(
              "score",
              row -> row.hasScoreMicros() ? CriterionText.decimal(row.getScoreMicros()) : ""));
    }
    for (int i = 0; i < request.getIncludeCount(); i++) {
      int index = i;
      columns.add(
          ofRow(
              request.getInclude(i),
              row -> Objects.requireNonNullElse(amounts.included(row, index), "")));
    }
    if (response.getLabel().getSampled()) {
      columns.add(ofRow("sampling_error", amounts::samplingError));
    }
    if (request.getCountKeys() && ofGroups) {
      columns.add(ofRow("keys", QueryRow::getKeys));
    }
    return columns;
  }

  /** The shown attributes, which are in the rows of keys or else in the root, and the badges. */
  private static List<Column> details(QueryRequest request, boolean ofKeyRows) {
    List<Column> columns = new ArrayList<>();
    for (String name : request.getShowList()) {
      columns.add(
          new Column(
              name,
              path ->
                  String.join(
                      ", ",
                      (ofKeyRows ? path.getLast() : path.getFirst())
                          .getAttributesOrDefault(name, AttributeValue.getDefaultInstance())
                          .getValuesList())));
    }
    if (!request.getWithin().isEmpty()) {
      columns.add(
          ofRow(
              "within",
              row ->
                  row.getWithinList().stream()
                      .map(rank ->
                          (rank.getRank() == 0
                                  ? "not ranked"
                                  : "#" + rank.getRank() + " of " + rank.getTotal())
                              + " in "
                              + rank.getValue())
                      .collect(Collectors.joining(", "))));
    }
    return columns;
  }

  private static Column ofRow(String name, Function<QueryRow, Object> cell) {
    return new Column(name, path -> cell.apply(path.get(path.size() - 1)));
  }

  private static Column compared(Column column) {
    return ofRow(
        "compared_" + column.name(),
        row -> row.hasCompared() ? column.cell().apply(List.of(row.getCompared())) : "");
  }

  /** Returns a copy whose counts are named by their metric. */
  public ResultTable namedBy(String metric) {
    return new ResultTable(
        columns.stream()
            .map(name ->
                name.equals("count")
                    ? metric
                    : name.equals("compared_count") ? "compared_" + metric : name)
            .toList(),
        rows);
  }

  /**
   * The table as CSV with a header. Strings that a spreadsheet would evaluate get an apostrophe.
   */
  public String csv() {
    return csv(Stream.concat(Stream.of(columns), rows.stream()));
  }

  /** The rows as CSV, to continue an earlier table. */
  public String csvRows() {
    return csv(rows.stream());
  }

  private static String csv(Stream<? extends List<?>> lines) {
    return lines
        .map(row ->
            row.stream().map(ResultTable::csvCell).collect(Collectors.joining(",", "", "\n")))
        .collect(Collectors.joining());
  }

  private static String csvCell(Object cell) {
    return cell instanceof String text ? SpreadsheetText.csvCell(text) : cell.toString();
  }
}
