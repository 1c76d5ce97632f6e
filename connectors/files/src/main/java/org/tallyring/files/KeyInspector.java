package org.tallyring.files;

import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Looks at the keys of a file before any row is recorded: a spreadsheet saves long numbers with
 * their first digits only, so that several ids are one key. Not thread-safe.
 */
final class KeyInspector implements RowHandler {

  private static final Pattern SHORTENED = Pattern.compile("[0-9]([.,][0-9]+)?E\\+[0-9]{2}");

  private final RowHandler next;
  private boolean told;

  /** Tells {@code next} all that this is told. */
  KeyInspector(RowHandler next) {
    this.next = next;
  }

  @Override
  public void labels(Map<String, String> values) {
    next.labels(values);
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
    if (!told && SHORTENED.matcher(key.strip()).matches()) {
      told = true;
      next.note(
          "line "
              + line
              + " has the key "
              + key.strip()
              + ", a number that a spreadsheet has shortened, so several ids may be one key; save"
              + " the column as text");
    }
    next.row(line, key, time, metric, delta, eventId, user);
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
  public void note(String note) {
    next.note(note);
  }
}
