package org.tallyring.mapping;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The options that skip or complete rows before they are counted.
 *
 * @param where conditions that a row must all meet, after its cells were filled
 * @param fillDown columns whose empty cells take the value above them
 * @param fillWithin the column that identifies a group of rows, such as an order, which filling
 *     does not leave; null to fill across all rows
 * @param skipBots whether to skip the requests of crawlers in an access log
 * @param skipStatic whether to skip requests for static files in an access log
 * @param dropQuery whether to truncate keys at the first {@code ?}
 */
public record RowOptions(
    List<RowCondition> where,
    List<ColumnRef> fillDown,
    @Nullable ColumnRef fillWithin,
    boolean skipBots,
    boolean skipStatic,
    boolean dropQuery,
    RowTimes times) {

  /** Creates the options without {@link RowTimes}. */
  public RowOptions(
      List<RowCondition> where,
      List<ColumnRef> fillDown,
      @Nullable ColumnRef fillWithin,
      boolean skipBots,
      boolean skipStatic,
      boolean dropQuery) {
    this(where, fillDown, fillWithin, skipBots, skipStatic, dropQuery, RowTimes.NONE);
  }

  /** Counts every row as it is. */
  public static final RowOptions NONE =
      new RowOptions(List.of(), List.of(), null, false, false, false);

  public static final String SKIP_BOTS = "--skip-bots";
  public static final String SKIP_STATIC = "--skip-static";

  /** The columns that these options read. */
  public List<ColumnRef> columns() {
    List<ColumnRef> columns = new ArrayList<>(fillDown);
    where.forEach(condition -> columns.add(condition.column()));
    if (fillWithin != null) {
      columns.add(fillWithin);
    }
    return columns;
  }

  /** The same options, with a function applied to each condition. */
  public RowOptions withConditions(UnaryOperator<RowCondition> change) {
    return new RowOptions(
        where.stream().map(change).toList(),
        fillDown,
        fillWithin,
        skipBots,
        skipStatic,
        dropQuery,
        times);
  }

  /**
   * Whether a row meets all conditions. Otherwise it is reported as skipped, or as rejected if the
   * result depends on a cell that cannot be compared.
   *
   * @param cells returns the cell of a condition, given the condition's index
   */
  public boolean admits(long line, IntFunction<String> cells, RowHandler handler) {
    String violation = null;
    for (int i = 0; i < where.size(); i++) {
      RowCondition condition = where.get(i);
      RowCondition.Outcome outcome = condition.test(cells.apply(i));
      if (outcome == RowCondition.Outcome.NOT_MET) {
        handler.skipped(line, condition.option());
        return false;
      }
      if (outcome == RowCondition.Outcome.UNKNOWN && violation == null) {
        violation = condition.violation(cells.apply(i));
      }
    }
    if (violation != null) {
      handler.rejected(line, violation);
    }
    return violation == null;
  }

  /** The given options that skip rows, as messages name them. */
  public List<String> filters() {
    List<String> filters = new ArrayList<>();
    where.forEach(condition -> filters.add(condition.option()));
    if (skipBots) {
      filters.add(SKIP_BOTS);
    }
    if (skipStatic) {
      filters.add(SKIP_STATIC);
    }
    if (times.start() != null) {
      filters.add("--start");
    }
    if (times.end() != null) {
      filters.add("--end");
    }
    return filters;
  }
}
