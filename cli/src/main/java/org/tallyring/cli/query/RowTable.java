package org.tallyring.cli.query;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.tallyring.cli.output.TextTable;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.proto.v1.QueryRow;
import org.tallyring.query.scan.LabelGroups;
import org.tallyring.query.text.ResultDocument;

/** Lays out the innermost rows of a result, with shares and changes of rank. */
final class RowTable {
  private static final Map<String, String> TREND_HEADERS =
      Map.of("baseline_count", "USUAL", "baseline_mean", "CHANGE");

  private final Result result;
  private final boolean compared;
  private final boolean ranked;
  private final boolean hasShare;

  /** Where the table shows the usual count and the change instead of the baseline; -1 if not. */
  private final int usualColumn;

  private RowTable(Result result) {
    this.result = result;
    usualColumn =
        result.request().hasTrend() ? result.presentColumns().indexOf("baseline_count") : -1;
    ranked =
        result.innermost() == Dimension.Kind.KIND_KEY
            || result.innermost() == Dimension.Kind.KIND_LABEL;
    // The rank of a key has its comparison in a sentence. A series marks each expired point.
    compared =
        result.isCompared() && !result.isRank() && (!ranked || result.response().hasCompared());
    boolean hasTotal = !result.hasValues() && result.request().getRanksOfCount() == 0;
    hasShare = result.isBreakdown() || (ranked && compared && hasTotal);
  }

  static TextTable of(Result result) {
    return new RowTable(result).table();
  }

  private TextTable table() {
    List<String> headers = headers();
    TextTable table = new TextTable(headers.toArray(String[]::new));
    Consumer<List<Object>> add =
        cells ->
            table.add(
                Stream.concat(cells.stream().map(Result::text), Stream.generate(() -> ""))
                    .limit(headers.size())
                    .toArray());
    result.leaves().forEach(leaf -> add.accept(cells(leaf)));
    if (result.isBreakdown()) {
      long total = result.response().getTotal().getCount();
      long others = result.response().getOthers();
      List<Object> cells = summary("(others)", others);
      cells.addAll(Collections.nCopies(result.presentColumns().size() - cells.size(), ""));
      cells.add(Result.share(others, total));
      add.accept(cells);
      add.accept(summary("(total)", total));
    }
    return table;
  }

  private List<Object> summary(String name, long count) {
    int labels = LabelGroups.names(result.response().getDimensions(0).getName()).size();
    List<Object> cells = new ArrayList<>(Collections.nCopies(labels, ""));
    cells.set(0, name);
    cells.add(result.amount(count));
    return cells;
  }

  private List<String> headers() {
    Map<String, String> renamed = result.request().hasTrend() ? TREND_HEADERS : Map.of();
    List<String> headers = new ArrayList<>();
    result
        .presentColumns()
        .forEach(
            column -> headers.add(renamed.getOrDefault(column, column.toUpperCase(Locale.ROOT))));
    if (hasShare) {
      headers.add("SHARE");
    }
    if (compared && ranked) {
      headers.addAll(List.of("WAS", "MOVE", result.isScored() ? "SCORE THEN" : "COUNT THEN"));
      if (hasShare) {
        headers.add("SHARE THEN");
      }
    } else if (compared) {
      headers.add(result.isScored() ? "SCORE THEN" : "THEN");
    }
    return headers;
  }

  private List<Object> cells(Result.Leaf leaf) {
    QueryResponse response = result.response();
    QueryRow row = leaf.row();
    // The shares of one ranking are of the total before count conditions.
    boolean ofTotal = result.hasOnly(Dimension.Kind.KIND_KEY);
    List<Object> cells = new ArrayList<>(leaf.cells());
    if (usualColumn >= 0) {
      cells.set(usualColumn, row.hasExpected() ? result.amount(row.getExpected()) : "-");
      cells.set(
          usualColumn + 1,
          ResultDocument.changePercent(row)
              .map(change -> String.format(Locale.ROOT, "%+.1f %%", change))
              .orElse(row.getBaselineCount() == 0 ? "new" : "-"));
    }
    if (hasShare) {
      cells.add(
          Result.share(
              row.getCount(), ofTotal ? response.getTotalCount() : leaf.parent().getCount()));
    }
    if (compared && !ranked) {
      cells.add(row.hasCompared() ? result.value(row.getCompared()) : "unavailable");
    } else if (compared && row.hasCompared()) {
      QueryRow then = row.getCompared();
      cells.add(then.getRank() == 0 ? "-" : then.getRank());
      cells.add(move(then.getRank(), row.getRank()));
      cells.add(result.value(then));
      cells.add(
          Result.share(
              then.getCount(),
              ofTotal
                  ? response.getCompared().getTotalCount()
                  : leaf.parent().getCompared().getCount()));
    }
    return cells;
  }

  private static String move(long was, long is) {
    if (is == 0) {
      return "-";
    }
    if (was == 0) {
      return "new";
    }
    return was == is ? "=" : String.format(Locale.ROOT, "%+d", was - is);
  }
}
