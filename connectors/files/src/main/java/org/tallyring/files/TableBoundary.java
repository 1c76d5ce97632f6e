package org.tallyring.files;

import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.RowHandler;

/**
 * Detects where another table starts in a file, as in the reports of analytics tools, so that its
 * rows are not counted with the columns of the first.
 *
 * <p>An empty line alone does not end a table, because files have stray ones. The row after it must
 * look like a header, and must also follow a comment or be impossible as an event. Weaker evidence
 * only produces a warning. The decision needs no lookahead, so it works on a growing file. Not
 * thread-safe.
 */
final class TableBoundary {

  private static final Pattern COMMENT = Pattern.compile("(?s)#([ #-].*)?");
  private static final Pattern NUMERIC = Pattern.compile("(?s)\\P{L}*\\d.*");
  private static final Pattern MISSING_VALUE =
      Pattern.compile("(?i)\\P{L}*(n/?a|nan|null|nil|none|unknown|not set)?\\P{L}*");

  private final int width;
  private final Positions positions;

  private long lastLine;
  private boolean afterGap;
  private boolean afterComment;
  private boolean inOtherTable;
  private boolean seenRow;

  /** Whether the first row has a number or a date, which distinguishes rows from a header. */
  private boolean numeric;

  /** False while every row follows an empty line, which then means nothing. */
  private boolean contiguous;

  /**
   * Starts in the table that is counted.
   *
   * @param width its number of columns
   * @param headerLine the last line of its header
   */
  TableBoundary(int width, Positions positions, long headerLine) {
    this.width = width;
    this.positions = positions;
    this.lastLine = headerLine;
  }

  /** Resumes the counted table at a line that repeats its header. */
  void resume(long line) {
    lastLine = line;
    afterGap = false;
    afterComment = false;
    inOtherTable = false;
  }

  /**
   * Whether a non-empty row is outside the counted table. Such a row is reported through {@link
   * RowHandler#leftOut}.
   *
   * @param line the first line of the row
   * @param last its last line
   * @param cells called only for the first row and after a gap
   */
  boolean excludes(long line, long last, Supplier<List<String>> cells, RowHandler handler) {
    afterGap |= line > lastLine + 1;
    contiguous |= line == lastLine + 1;
    lastLine = last;
    boolean outside = inOtherTable;
    if (!outside && width > 1 && (afterGap || !seenRow)) {
      outside = inspect(line, cells.get(), handler);
    }
    if (outside) {
      handler.leftOut(line);
    }
    return outside;
  }

  private boolean inspect(long line, List<String> row, RowHandler handler) {
    long values = HeaderFinder.values(row);
    if (afterGap && values == 1) {
      // A title or a comment may precede the next header, so the gap stays open.
      boolean comment = COMMENT.matcher(row.get(0).strip()).matches();
      afterComment |= comment;
      return comment;
    }
    boolean hasNumber = row.stream().anyMatch(cell -> NUMERIC.matcher(cell).matches());
    if (!seenRow) {
      seenRow = true;
      numeric = hasNumber;
    } else if (contiguous && !hasNumber && (numeric || afterComment)) {
      inOtherTable =
          (numeric && afterComment)
              || values > width
              || isWord(row, positions.delta())
              || isWord(row, positions.time());
      String names = " (" + ColumnRef.list(row) + ")";
      handler.note(
          inOtherTable
              ? "line "
                  + line
                  + " starts another table"
                  + names
                  + ", whose rows are skipped; name its columns to import it"
              : "line "
                  + line
                  + " may start another table"
                  + names
                  + ", but the rows below it are read as part of the first; if it does, split the file there");
    }
    afterGap = false;
    afterComment = false;
    return inOtherTable;
  }

  /** Whether a cell that should be a number or a time holds a column name instead. */
  private boolean isWord(List<String> row, int position) {
    return position != Positions.ABSENT
        && position < row.size()
        && !MISSING_VALUE.matcher(positions.columns().withoutNull(row.get(position))).matches()
        && row.get(position).chars().noneMatch(Character::isDigit);
  }
}
