package org.tallyring.files;

import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;

/**
 * Fails, before any row is recorded, on ids that were saved as floating-point numbers. Scientific
 * notation merges distinct ids, and a decimal point splits one in two. Forwards rows and notes to
 * another handler. Not thread-safe.
 */
final class KeyInspector implements RowHandler {

  private static final Pattern SCIENTIFIC_NOTATION =
      Pattern.compile("[0-9]([.,][0-9]+)?E\\+[0-9]{2}");
  private static final Pattern INTEGER_WITH_POINT = Pattern.compile("[1-9][0-9]*\\.0");

  /** A shorter number may be a version or a rating, and gets only a note. */
  private static final int MIN_ID_LENGTH = "1000.0".length();

  private final String file;
  private final RowHandler next;
  private final Consumer<String> notes;
  private boolean noted;

  KeyInspector(String file, RowHandler next, Consumer<String> notes) {
    this.file = file;
    this.next = next;
    this.notes = notes;
  }

  @Override
  public void row(RawRow row) {
    row.keyParts().forEach(part -> inspect(row, "key", part));
    inspect(row, "event id", row.eventId());
    inspect(row, "user", row.user());
    next.row(row);
  }

  private void inspect(RawRow row, String field, @Nullable String cell) {
    String id = cell == null ? "" : cell.strip();
    if (SCIENTIFIC_NOTATION.matcher(id).matches()) {
      throw ConnectorException.invalid(
          "%s:%d has the %s %s, a number that a spreadsheet has shortened, so several ids may be one %3$s. Save the column as text, or count such %3$ss with --exact-keys"
              .formatted(file, row.line(), field, id));
    }
    if (INTEGER_WITH_POINT.matcher(id).matches()) {
      String problem =
          "%s:%d has the %s %s, which is another %3$s than %s. Save the column as integers or text, or count such %3$ss with --exact-keys"
              .formatted(file, row.line(), field, id, id.substring(0, id.indexOf('.')));
      if (id.length() >= MIN_ID_LENGTH) {
        throw ConnectorException.invalid(problem);
      }
      if (!noted) {
        noted = true;
        notes.accept(problem);
      }
    }
  }

  @Override
  public void note(String note) {
    next.note(note);
  }
}
