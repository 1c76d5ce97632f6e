package org.tallyring.files;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.jspecify.annotations.Nullable;
import org.tallyring.files.LineSource.Line;

/**
 * Reads rows with fields in quotes by Commons CSV (RFC 4180), together with the following lines if
 * a quoted field goes on over them. A quote that is never closed would so swallow the rest of the
 * file: when the lines up to {@link #MAX_LINES} do not make a row, they are to be put back.
 */
final class QuotedRows {

  /** A quoted field with more lines than this is taken for a quote that was never closed. */
  static final int MAX_LINES = 1_000;

  /** What is wrong with a row that could not be read. */
  static final String VIOLATION =
      "quotes: not closed, or followed by other text (expected: \"...\", with \"\" for a"
          + " quote inside)";

  /**
   * A row.
   *
   * @param fields its fields; null if the quotes do not make any
   * @param following the lines after the first that were read for it
   */
  record Result(@Nullable List<String> fields, List<Line> following) {}

  private final char delimiter;
  private final CSVFormat strict;

  /** Takes a quote also behind blanks: {@code 1, "two, three"}. */
  private final CSVFormat padded;

  QuotedRows(char delimiter) {
    this.delimiter = delimiter;
    this.strict =
        CSVFormat.RFC4180.builder().setDelimiter(delimiter).setIgnoreEmptyLines(false).get();
    this.padded = strict.builder().setIgnoreSurroundingSpaces(true).get();
  }

  /** Reads the row that begins with a line. */
  Result read(Line first, LineSource lines, RowHandler handler) throws IOException {
    Result result = read(first, lines, handler, false);
    boolean blanks = delimiter != ' ' && first.text().contains(delimiter + " \"");
    if (!blanks) {
      return result;
    }
    lines.putBack(result.following());
    Result other = read(first, lines, handler, true);
    if (other.fields() != null) {
      return other;
    }
    lines.putBack(other.following());
    return read(first, lines, handler, false);
  }

  private Result read(Line first, LineSource lines, RowHandler handler, boolean blanks)
      throws IOException {
    List<Line> following = new ArrayList<>();
    StringBuilder text = new StringBuilder(first.text());
    boolean open = endsInsideQuotes(first.text(), false, blanks);
    while (open && following.size() < MAX_LINES && text.length() <= LineSource.MAX_LINE_BYTES) {
      Line line = lines.next(handler);
      if (line == null) {
        break;
      }
      following.add(line);
      text.append('\n').append(line.text());
      open = endsInsideQuotes(line.text(), true, blanks);
    }
    return new Result(open ? null : parse(text.toString(), blanks ? padded : strict), following);
  }

  /** The row in the text, or null if there is not exactly one. */
  private static @Nullable List<String> parse(String text, CSVFormat format) throws IOException {
    try (CSVParser parser =
        CSVParser.builder().setReader(new StringReader(text)).setFormat(format).get()) {
      List<CSVRecord> records = parser.getRecords();
      return records.size() == 1 ? records.get(0).toList() : null;
    } catch (UncheckedIOException e) {
      // What Commons CSV makes of malformed quotes; the text is in memory, so there is no other
      // cause.
      return null;
    }
  }

  /**
   * Whether a quoted field is still open at the end of a line. A quote opens a field only as its
   * first character; elsewhere in an unquoted field it is a character like any other.
   */
  private boolean endsInsideQuotes(String line, boolean insideAtStart, boolean blanks) {
    boolean inside = insideAtStart;
    boolean mayOpen = !insideAtStart;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (inside) {
        inside = c != '"';
        // A doubled quote inside a field closes it and opens it again.
        mayOpen = !inside;
      } else if (c == '"' && mayOpen) {
        inside = true;
      } else {
        mayOpen = c == delimiter || (blanks && mayOpen && c == ' ');
      }
    }
    return inside;
  }
}
