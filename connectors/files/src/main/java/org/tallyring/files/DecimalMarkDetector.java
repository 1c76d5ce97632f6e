package org.tallyring.files;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.DecimalMark;
import org.tallyring.mapping.NumberReader;
import org.tallyring.mapping.Quantity;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.topology.name.MetricSpelling;

/**
 * Decides how the ambiguous numbers of one file are read, such as {@code 1.250}. A column follows
 * its own unambiguous cells, or else those of the other columns of numbers. Not thread-safe.
 *
 * <p>Rows that the conditions skip are no evidence. Without evidence, {@code 1.250} has a decimal
 * point if it is the whole amount of a metric with a scale of 3 or more. A stream has only that
 * rule, and loses it once a decimal comma has appeared. A given mark saves this pass over the file.
 */
final class DecimalMarkDetector implements RowHandler {

  /** A cell, and whether an earlier import of the source has passed its line. */
  private record Cell(long line, String text, Quantity number, boolean isCounted) {
    @Override
    public String toString() {
      return text.strip() + " in line " + line;
    }
  }

  /** The first cell of each kind in a column. */
  private static final class Evidence {
    final Map<DecimalMark, Cell> marks = new EnumMap<>(DecimalMark.class);
    @Nullable Cell ambiguous;
    @Nullable Cell withoutDefault;
    boolean hasNewAmbiguous;
  }

  private final ReplayPlan plan;
  private final String file;
  private final NumberReader numbers;
  private final ToIntFunction<String> scales;
  private final BooleanSupplier isCounted;
  private final List<Evidence> columns;

  /** The metric that reads each operand. */
  private final Map<Integer, String> metrics = new HashMap<>();

  /**
   * Creates a detector.
   *
   * @param scales the existing or given scale of a metric; 0 if it has none
   * @param isCounted whether an earlier import has passed the current row
   */
  DecimalMarkDetector(
      ReplayPlan plan,
      String file,
      NumberReader numbers,
      ToIntFunction<String> scales,
      BooleanSupplier isCounted) {
    this.plan = plan;
    this.file = file;
    this.numbers = numbers;
    this.scales = scales;
    this.isCounted = isCounted;
    columns = plan.columns().numbers().stream().map(column -> new Evidence()).toList();
    plan.fixedMetrics()
        .forEach(metric ->
            plan.columns().numbersOf(metric).forEach(index -> metrics.put(index, metric)));
  }

  @Override
  public void row(RawRow row) {
    String metric = row.amounts().metric();
    String delta = row.amounts().delta();
    for (int i = 0; i < columns.size(); i++) {
      String text = delta == null ? row.amounts().operands().get(i) : delta;
      Quantity number = numbers.parse(text);
      if (number == null || number.mark() == null) {
        continue;
      }
      Evidence column = columns.get(i);
      Cell cell = new Cell(row.line(), text, number, isCounted.getAsBoolean());
      if (!number.isAmbiguous()) {
        column.marks.putIfAbsent(number.mark(), cell);
        continue;
      }
      column.ambiguous = Objects.requireNonNullElse(column.ambiguous, cell);
      column.hasNewAmbiguous |= !cell.isCounted;
      String name =
          metric == null
              ? Objects.requireNonNull(metrics.get(i))
              : MetricSpelling.of(metric.strip());
      if (column.withoutDefault == null
          && !NumberReader.defaultsToPoint(plan.columns(), number, name, scales.applyAsInt(name))) {
        column.withoutDefault = cell;
      }
    }
  }

  /**
   * Returns the marks of the columns that need one, by index.
   *
   * @param isStream whether only the start was read, which may stop the import but decides nothing
   * @throws ConnectorException if a number stays ambiguous, or would not be read as it was counted
   */
  Map<Integer, DecimalMark> decide(boolean isStream, Consumer<String> notes) {
    Map<Integer, DecimalMark> decided = new HashMap<>();
    for (int i = 0; i < columns.size(); i++) {
      Evidence column = columns.get(i);
      ColumnRef name = plan.columns().numbers().get(i);
      Cell ambiguous = column.ambiguous;
      if (ambiguous == null) {
        continue;
      }
      Map<DecimalMark, Cell> marks = marks(column, cell -> true);
      if (isStream || marks.isEmpty()) {
        Cell unreadable = marks.containsKey(DecimalMark.COMMA) ? ambiguous : column.withoutDefault;
        if (unreadable != null) {
          throw undecided(
              name,
              unreadable,
              isStream ? "The mark of a stream is not detected" : "No other amount shows the mark");
        }
        continue;
      }
      DecimalMark earlier = ambiguous.isCounted ? earlierMark(column) : null;
      if (earlier != null && !marks.containsKey(earlier)) {
        throw undecided(
            name,
            ambiguous,
            "The imported lines imply a decimal "
                + earlier
                + ", unlike "
                + Iterables.getOnlyElement(marks.values())
                + ". If they were misread, run this command with --undo first");
      }
      if (marks.size() > 1 && (earlier == null || column.hasNewAmbiguous)) {
        throw undecided(
            name,
            ambiguous,
            "The file has both "
                + marks.get(DecimalMark.POINT)
                + " and "
                + marks.get(DecimalMark.COMMA));
      }
      DecimalMark mark = earlier == null ? Iterables.getOnlyElement(marks.keySet()) : earlier;
      decided.put(i, mark);
      notes.accept(
          file
              + ": column "
              + name.text()
              + " is read with a decimal "
              + mark
              + ", like "
              + marks.get(mark));
    }
    return decided;
  }

  /** The mark that the counted lines had before the file grew; null if they decide none. */
  private @Nullable DecimalMark earlierMark(Evidence column) {
    Set<DecimalMark> marks = marks(column, Cell::isCounted).keySet();
    if (marks.isEmpty() && (column.withoutDefault == null || !column.withoutDefault.isCounted)) {
      return DecimalMark.POINT;
    }
    return marks.size() == 1 ? Iterables.getOnlyElement(marks) : null;
  }

  private Map<DecimalMark, Cell> marks(Evidence column, Predicate<Cell> included) {
    Map<DecimalMark, Cell> marks = new EnumMap<>(DecimalMark.class);
    for (Evidence each :
        column.marks.values().stream().anyMatch(included) ? List.of(column) : columns) {
      marks.putAll(Maps.filterValues(each.marks, included::test));
    }
    return marks;
  }

  private ConnectorException undecided(ColumnRef column, Cell cell, String why) {
    return ConnectorException.invalid(
        "%s:%d: %s: %s. %s. Nothing was counted"
            .formatted(
                file,
                cell.line,
                column.text(),
                NumberReader.ambiguity(column, cell.text, cell.number),
                why));
  }
}
