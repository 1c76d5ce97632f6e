package org.tallyring.files;

import java.util.regex.Pattern;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * Fails, before any row is recorded, on keys that a spreadsheet has rounded to scientific notation,
 * which merges distinct ids. Forwards rows and notes to another handler. Not thread-safe.
 */
final class KeyInspector implements RowHandler {

  private static final Pattern SCIENTIFIC_NOTATION =
      Pattern.compile("[0-9]([.,][0-9]+)?E\\+[0-9]{2}");

  private final String file;
  private final RowHandler next;

  KeyInspector(String file, RowHandler next) {
    this.file = file;
    this.next = next;
  }

  @Override
  public void row(RawRow row) {
    for (String part : row.keyParts()) {
      if (SCIENTIFIC_NOTATION.matcher(part.strip()).matches()) {
        throw ConnectorException.invalid(
            "%s:%d has the key %s, a number that a spreadsheet has shortened, so several ids may be one key. Save the column as text, or count such keys with --exact-keys"
                .formatted(file, row.line(), part.strip()));
      }
    }
    next.row(row);
  }

  @Override
  public void note(String note) {
    next.note(note);
  }
}
