package org.tallyring.files;

import java.util.Map;
import java.util.function.Consumer;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.LineSpan;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.RowOptions;

/**
 * Passes the rows of one file to its parser, without query strings if those are dropped. It feeds
 * {@link OptionEffects} and remembers how far the file was read. Not thread-safe.
 */
final class FileRows implements RowHandler {

  private final OptionEffects effects;
  private final Consumer<String> times;
  private final RowOptions options;
  private final Consumer<String> notes;
  private RowHandler parser = RowHandler.NONE;
  private long lastLine;
  private long rows;

  FileRows(
      OptionEffects effects, Consumer<String> times, RowOptions options, Consumer<String> notes) {
    this.effects = effects;
    this.times = times;
    this.options = options;
    this.notes = notes;
  }

  /** Sets the parser, which exists only once the file is open. */
  void passTo(RowHandler next) {
    parser = next;
  }

  /** The number of the last line that was read; 0 if there was none. */
  long lastLine() {
    return lastLine;
  }

  /** Locates the current row by its ordinal, in a file whose rows are not lines. */
  LineSpan ordinal() {
    return new LineSpan(rows - 1, rows, 0);
  }

  @Override
  public Map<String, String> state() {
    return parser.state();
  }

  @Override
  public void row(RawRow row) {
    lastLine = row.line();
    rows++;
    effects.passed();
    if (row.time() != null) {
      times.accept(row.time());
    }
    boolean hasQuery = options.dropQuery() && row.key().indexOf('?') >= 0;
    if (hasQuery) {
      effects.droppedQuery();
    }
    parser.row(hasQuery ? row.withKey(part -> part.split("\\?", 2)[0]) : row);
  }

  @Override
  public void rejected(long line, String reason) {
    lastLine = line;
    parser.rejected(line, reason);
  }

  @Override
  public void leftOut(long line) {
    lastLine = line;
    parser.leftOut(line);
  }

  @Override
  public void skipped(long line, String option) {
    effects.skipped(option);
    leftOut(line);
  }

  @Override
  public void unfilled(ColumnRef column) {
    effects.unfilled(column);
  }

  @Override
  public void note(String note) {
    notes.accept(note);
  }
}
