package org.tallyring.files;

import java.util.regex.Pattern;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * Warns, before any row is recorded, of keys that a spreadsheet has rounded to scientific notation,
 * which merges distinct ids. Forwards rows to another handler. Not thread-safe.
 */
final class KeyInspector implements RowHandler {

  private static final Pattern SCIENTIFIC_NOTATION =
      Pattern.compile("[0-9]([.,][0-9]+)?E\\+[0-9]{2}");

  private final RowHandler next;
  private boolean warned;

  KeyInspector(RowHandler next) {
    this.next = next;
  }

  @Override
  public void row(RawRow row) {
    for (String part : row.keyParts()) {
      if (!warned && SCIENTIFIC_NOTATION.matcher(part.strip()).matches()) {
        warned = true;
        next.note(
            "line "
                + row.line()
                + " has the key "
                + part.strip()
                + ", a number that a spreadsheet has shortened, so several ids may be one key; save"
                + " the column as text");
      }
    }
    next.row(row);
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
