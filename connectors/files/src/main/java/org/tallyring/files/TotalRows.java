package org.tallyring.files;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.NumberReader;
import org.tallyring.mapping.Quantity;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;

/**
 * Skips the total rows of a table, which would lead every ranking, and forwards the others. A total
 * is {@linkplain TotalName named like one}, and has the sum of the rows above it, of those since
 * the previous total, or, at the top, of all rows. Adjacent rows with a certain name are its
 * breakdown.
 *
 * <p>Only leading totals depend on later data rows, so a file that grows keeps its other decisions.
 * Not thread-safe.
 *
 * <p>A certain or likely name needs an amount within 2% of the sum, and a likely one at least two
 * rows unless it follows a total. Neither needs a match if its key is empty or {@code --}. A
 * possible name, or one that has lacked its sum before, needs the exact sum, of at least 100. A row
 * that lacks a cell which all rows above it have is one step more certain.
 *
 * <p>A source cannot wait for the rest of a growing file. So it skips a certain name at the end
 * without a match, and a leading total of a stream only with {@code --total-rows skip}. That option
 * skips certain and likely names, so a leading {@code Service total} needs {@code --where}.
 */
final class TotalRows implements RowHandler {

  /** A longer run of named rows is data. */
  private static final int MAX_HELD = 1_000;

  /** A file has a limited number of notes, which must leave room for warnings. */
  private static final int MAX_NOTES = 4;

  private record Held(RawRow row, LineSpan span, String cell) {}

  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record Candidate(TotalName name, double[] amounts) {}

  private final RowHandler next;
  private final Supplier<LineSpan> spans;
  private final NumberReader numbers;
  private final Dialect dialect;
  private final boolean skipsAll;
  private final boolean keepsOrder;

  /**
   * The sums of the data rows: all, those since the last total, and those that met the conditions.
   */
  private final ColumnSums all;

  private final ColumnSums group;
  private final ColumnSums selected;

  /** The rows of the current run that a later total may still confirm. */
  private final List<Held> run = new ArrayList<>();

  private final List<Held> leading = new ArrayList<>();
  private final List<Candidate> leadingAmounts = new ArrayList<>();

  /** The columns that have had a value in every data row. */
  private final BitSet filled = new BitSet();

  private final BitSet empty = new BitSet();

  /** The last name that lacked its sum. If it recurs, it is probably data, such as a brand. */
  private String dataName = "";

  // The current row.
  private final double[] amounts;
  private TotalName name = TotalName.NONE;
  private String cell = "";
  private boolean isTotal;
  private boolean isLeading = true;

  /** Whether it is named like a leading total, but the dialect counts it. */
  private boolean isSuspect;

  private @Nullable LineSpan releasedSpan;
  private boolean hasColumnTotal;
  private boolean warned;
  private long skipped;

  /**
   * Creates the filter of one file.
   *
   * @param spans locates the row that is being read
   * @param keepsOrder whether leading rows cannot wait for the end, so that the dialect decides on
   *     them
   */
  TotalRows(
      ReplayPlan plan,
      Dialect dialect,
      NumberReader numbers,
      Supplier<LineSpan> spans,
      boolean keepsOrder,
      RowHandler next) {
    this.next = next;
    this.spans = spans;
    this.numbers = numbers;
    this.dialect = dialect;
    this.keepsOrder = keepsOrder;
    skipsAll = plan.totalRows() == TotalRowPolicy.SKIP;
    amounts = new double[plan.columns().numbers().size()];
    all = new ColumnSums(amounts.length);
    group = new ColumnSums(amounts.length);
    selected = new ColumnSums(amounts.length);
  }

  /** Whether an import searches a file for total rows. */
  static boolean applies(ReplayPlan plan, FileForm form) {
    return form.format().isTable()
        && (plan.totalRows() == null ? !plan.exactKeys() : plan.totalRows() == TotalRowPolicy.SKIP);
  }

  /** Locates the row that is being forwarded. */
  LineSpan span() {
    return releasedSpan == null ? spans.get() : releasedSpan;
  }

  /** Receives each row before it is filled, filtered and mapped. */
  void inspect(Positions positions, List<String> header, Positions.Fields cells, int width) {
    readName(positions, cells, width);
    isSuspect = false;
    if (isLeading && leadingAmounts.isEmpty() && name == TotalName.PHRASE) {
      readColumnTotal(header, cells, width);
    }
    for (int i = 0; i < amounts.length; i++) {
      int position =
          positions.operands().isEmpty() ? positions.delta() : positions.operands().get(i);
      String text = cells.get(position);
      amounts[i] = numbers.estimate(i, cells.isNumber(position) ? Quantity.typed(text) : text);
    }
    isLeading &= isNamed() && leadingAmounts.size() < MAX_HELD;
    if (isLeading) {
      leadingAmounts.add(new Candidate(name, amounts.clone()));
      return;
    }

    TotalName evidence = name == TotalName.WORD && cell.equals(dataName) ? TotalName.PHRASE : name;
    // If the conditions select only totals, the user wants to count them.
    isTotal =
        name != TotalName.NONE
            && !selected.isEmpty()
            && ((isTotal && name == TotalName.CERTAIN)
                || all.match(evidence, amounts)
                || group.match(evidence, amounts)
                || selected.match(evidence, amounts));
    if (isTotal || name != TotalName.CERTAIN || run.size() == MAX_HELD) {
      release(run, isTotal);
    }
    if (isTotal) {
      group.startGroup();
    } else if (name != TotalName.CERTAIN) {
      if (name == TotalName.WORD) {
        dataName = cell;
      }
      if (all.isEmpty()) {
        filled.set(0, width);
      }
      filled.andNot(empty);
      all.add(amounts);
      group.add(amounts);
    }
  }

  private void readName(Positions positions, Positions.Fields cells, int width) {
    name = TotalName.NONE;
    empty.clear();
    for (int i = 0; i < width; i++) {
      String text = cells.get(i);
      if (TextNormalizer.isPlaceholder(text)) {
        empty.set(i);
      } else if (i != positions.metric()) {
        TotalName found = TotalName.of(text);
        if (found.compareTo(name) > 0) {
          name = found;
          cell = text.strip();
        }
      }
    }
    if (name != TotalName.NONE
        && (empty.intersects(filled) || positions.keys().stream().allMatch(empty::get))) {
      name = name.stronger();
    }
  }

  /**
   * Recognizes a first row that is named after its column. It is data in a source whose dialect has
   * no leading total.
   */
  private void readColumnTotal(List<String> header, Positions.Fields cells, int width) {
    for (int i = 0; i < Math.min(width, header.size()); i++) {
      if (TotalName.isOfColumn(cells.get(i), header.get(i))) {
        cell = cells.get(i).strip();
        hasColumnTotal = true;
        isSuspect = keepsOrder && !dialect.startsWithTotal();
        name = isSuspect ? name : TotalName.CERTAIN;
        return;
      }
    }
  }

  private boolean isNamed() {
    return name == TotalName.WORD || name == TotalName.CERTAIN;
  }

  @Override
  public void row(RawRow row) {
    if (!isTotal && !isLeading && name != TotalName.CERTAIN) {
      if (!isNamed()) {
        selected.add(amounts);
      }
      // A key that recurs is data, and the values of a gauge must stay in order.
      if (!leading.isEmpty()
          && leading.stream()
              .anyMatch(held ->
                  held.row.keyParts().equals(row.keyParts())
                      && TotalName.of(held.cell) == TotalName.WORD)) {
        release(leading, /* areTotals= */ false);
      }
    }
    if (!isTotal && !isNamed() && !isSuspect) {
      next.row(row);
      return;
    }
    Held held = new Held(row, spans.get(), cell);
    if (isSuspect) {
      count(held);
    } else if (isTotal || skipsAll || (isLeading && dialect.startsWithTotal()) || lacksKey(row)) {
      skip(held);
    } else if (amounts.length == 0 || (isLeading ? keepsOrder : name != TotalName.CERTAIN)) {
      count(held);
    } else {
      (isLeading ? leading : run).add(held);
    }
  }

  /** A phrase is too weak to hide the error of a missing key. */
  private boolean lacksKey(RawRow row) {
    return TotalName.of(cell) != TotalName.PHRASE
        && row.keyParts().stream().allMatch(TextNormalizer::isPlaceholder);
  }

  /** Whether the rest of the file may still show that it starts with a total. */
  boolean mayStartWithTotal() {
    return isLeading || !leading.isEmpty();
  }

  /** Decides on the rows that are held back, and returns whether the leading ones were totals. */
  boolean finish() {
    boolean startsWithTotal =
        !leading.isEmpty()
            && !selected.isEmpty()
            && leadingAmounts.stream()
                .anyMatch(each ->
                    all.match(each.name, each.amounts) || selected.match(each.name, each.amounts));
    release(leading, startsWithTotal);
    // A source cannot take back a counted row if the file grows, and a total then confirms it.
    release(run, /* areTotals= */ keepsOrder);
    if (skipped > MAX_NOTES) {
      next.note(skipped + " total rows are skipped in all");
    }
    return startsWithTotal || (skipsAll && hasColumnTotal);
  }

  private void release(List<Held> rows, boolean areTotals) {
    if (!rows.isEmpty()) {
      rows.forEach(areTotals ? this::skip : this::count);
      rows.clear();
    }
  }

  private void skip(Held held) {
    if (++skipped <= MAX_NOTES) {
      next.note(
          "line %d is a total row (%s), and is skipped%s"
              .formatted(
                  held.row.line(), held.cell, skipsAll ? "" : "; --total-rows count counts it"));
    }
    next.leftOut(held.row.line());
  }

  private void count(Held held) {
    if (!warned) {
      warned = true;
      next.note(
          "line %d may be a total row (%s), but is counted as the key %s; --total-rows skip skips such rows"
              .formatted(held.row.line(), held.cell, held.row.key().strip()));
    }
    releasedSpan = held.span;
    next.row(held.row);
    releasedSpan = null;
  }

  @Override
  public void rejected(long line, String reason) {
    next.rejected(line, reason);
  }

  @Override
  public void leftOut(long line) {
    next.leftOut(line);
  }

  @Override
  public void skipped(long line, String option) {
    next.skipped(line, option);
  }

  @Override
  public void unfilled(ColumnRef column) {
    if (!isNamed()) {
      next.unfilled(column);
    }
  }

  @Override
  public void note(String note) {
    next.note(note);
  }
}
