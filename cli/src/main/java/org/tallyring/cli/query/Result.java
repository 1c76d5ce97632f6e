package org.tallyring.cli.query;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.tallyring.cli.output.MetadataFormatter;
import org.tallyring.proto.criterion.CriterionText;
import org.tallyring.proto.namespace.Decimals;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.plan.RequestChecks;
import org.tallyring.query.text.ResultTable;

/** A query and its response, with the views that several output formats need. */
record Result(QueryRequest request, QueryResponse response) {
  /**
   * An innermost row of the tree.
   *
   * @param parent the group that it belongs to
   * @param cells its cells under {@link #presentColumns}
   */
  record Leaf(QueryRow parent, QueryRow row, List<Object> cells) {}

  MetadataFormatter metadata() {
    return new MetadataFormatter(response.getLabel());
  }

  /**
   * The metadata of the selected or compared period with missing ranges; empty if neither has any.
   */
  Optional<MetadataFormatter> gaps() {
    return Stream.of(metadata(), new MetadataFormatter(response.getCompared().getLabel()))
        .filter(time -> !time.isComplete())
        .findFirst();
  }

  boolean lacksRanges() {
    return gaps().isPresent();
  }

  ResultTable table() {
    return ResultTable.of(request, response);
  }

  /** The columns without those of the compared time. */
  List<String> presentColumns() {
    return present().columns();
  }

  List<Leaf> leaves() {
    List<Leaf> leaves = new ArrayList<>();
    addLeaves(
        response.getTotal(),
        response.getTotal(),
        response.getDimensionsCount(),
        present().rows().iterator(),
        leaves);
    return leaves;
  }

  private static void addLeaves(
      QueryRow parent, QueryRow row, int depth, Iterator<List<Object>> cells, List<Leaf> leaves) {
    if (depth == 0) {
      leaves.add(new Leaf(parent, row, cells.next()));
    } else {
      row.getRowsList().forEach(child -> addLeaves(row, child, depth - 1, cells, leaves));
    }
  }

  private ResultTable present() {
    return ResultTable.of(
        request.toBuilder().clearCompare().clearComparePrevious().build(), response);
  }

  /** The kind of the innermost dimension; unspecified for a total. */
  Dimension.Kind innermost() {
    int count = response.getDimensionsCount();
    return count == 0
        ? Dimension.Kind.KIND_UNSPECIFIED
        : response.getDimensions(count - 1).getKind();
  }

  boolean has(Dimension.Kind kind) {
    return response.getDimensionsList().stream().anyMatch(dimension -> dimension.getKind() == kind);
  }

  boolean hasOnly(Dimension.Kind kind) {
    return response.getDimensionsCount() == 1 && innermost() == kind;
  }

  boolean isCompared() {
    return RequestChecks.isCompared(request);
  }

  /** Whether it is one key or label value and its neighbors in one ranking. */
  boolean isRank() {
    return RequestChecks.hasOneRank(request) && response.getDimensionsCount() == 1;
  }

  /** Whether it splits a total into label values and {@code others}. */
  boolean isBreakdown() {
    return hasOnly(Dimension.Kind.KIND_LABEL)
        && !request.hasTrend()
        && !hasValues()
        && !isRank()
        && !RequestChecks.isPaged(request);
  }

  boolean isScored() {
    return request.hasRatio() || request.getScoreCount() > 0;
  }

  /** A count of the query's metric, with its scale. */
  Number amount(long count) {
    return Decimals.of(count, response.getLabel().getScale());
  }

  /** The count of a row; an empty string if it has no value. */
  Object amount(QueryRow row) {
    return row.hasCount() || !hasValues() ? amount(row.getCount()) : "";
  }

  /** Whether the metric keeps values, which have no shares and no remainder. */
  boolean hasValues() {
    return response.getLabel().getValues();
  }

  /** The value that a row is ranked by: its score, or else its count. */
  Object value(QueryRow row) {
    if (!isScored()) {
      return amount(row);
    }
    return row.hasScoreMicros() ? CriterionText.decimal(row.getScoreMicros()) : "";
  }

  /** A cell as a string, without an exponent. */
  static String text(Object cell) {
    return cell instanceof BigDecimal number ? number.toPlainString() : cell.toString();
  }

  /** A percentage; empty if it has no meaning. */
  static String share(long count, long total) {
    return total > 0 && count >= 0
        ? String.format(Locale.ROOT, "%.1f %%", 100.0 * count / total)
        : "";
  }
}
