package org.tallyring.files;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.RowHandler;

/**
 * Passes the rows of one file to its parser, without query strings if those are dropped. It feeds
 * {@link OptionEffects} and remembers how far the file was read. Not thread-safe.
 */
final class FileRows implements RowHandler {

  private final OptionEffects effects;
  private final Consumer<String> times;
  private final boolean dropQuery;
  private final Consumer<String> notes;
  private RowHandler parser = RowHandler.NONE;
  private long lastLine;

  FileRows(
      OptionEffects effects, Consumer<String> times, boolean dropQuery, Consumer<String> notes) {
    this.effects = effects;
    this.times = times;
    this.dropQuery = dropQuery;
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

  @Override
  public void labels(Map<String, String> values) {
    parser.labels(values);
  }

  @Override
  public void operands(List<String> cells, Set<String> omitted) {
    parser.operands(cells, omitted);
  }

  @Override
  public Map<String, String> state() {
    return parser.state();
  }

  @Override
  public void retracts() {
    parser.retracts();
  }

  @Override
  public void row(
      long line,
      String key,
      @Nullable String time,
      @Nullable String metric,
      @Nullable String delta,
      @Nullable String eventId,
      @Nullable String user) {
    lastLine = line;
    effects.passed();
    if (time != null) {
      times.accept(time);
    }
    int query = dropQuery ? key.indexOf('?') : -1;
    if (query >= 0) {
      effects.droppedQuery();
    }
    parser.row(line, query < 0 ? key : key.substring(0, query), time, metric, delta, eventId, user);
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
