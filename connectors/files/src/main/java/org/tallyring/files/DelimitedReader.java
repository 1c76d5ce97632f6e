package org.tallyring.files;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;
import org.tallyring.files.LineSource.Line;

/**
 * Rows whose fields are separated by one character.
 *
 * <p>A line without a quote is cut at the delimiter; only the fields that matter become strings. A
 * line with quotes goes to {@link QuotedRows}.
 *
 * <p>A row may have fewer fields than there are column names, as long as those that matter are
 * there, and more if these are empty: spreadsheets write both. Without names, the first row that
 * has every needed column sets the number. Rows without any text are skipped, and so are the names
 * of the columns where they come again, as in files that were put together.
 */
final class DelimitedReader implements RowReader, Positions.Fields {

  private static final String SEPARATOR_LINE = "sep=";

  /** What databases and Markdown draw between the names of the columns and the rows. */
  private static final Pattern RULE = Pattern.compile("[|+ ]*:?--[-+|: ]*");

  private final Columns columns;
  private final char delimiter;
  private final boolean quoted;
  private final boolean header;
  private final QuotedRows quotedRows;

  private @Nullable TableRows table;
  private @Nullable TableBoundary boundary;
  private int needed = 1;
  private int expectedFields;
  private @Nullable String expectedWhy;

  /** The line of column names, if it has several; other rows are never the same. */
  private String names = "";

  /** The line at hand, and where its fields end; field i begins after the one before. */
  private String text = "";

  private int[] ends = new int[16];

  /**
   * Makes a reader for one file.
   *
   * @param quoted whether {@code "} encloses fields; otherwise only where that gives a whole row,
   *     and elsewhere it is a character like any other
   * @param header whether the columns have names, in the first line that has those asked for
   */
  DelimitedReader(Columns columns, char delimiter, boolean quoted, boolean header) {
    this.columns = columns;
    this.delimiter = delimiter;
    this.quoted = quoted;
    this.header = header;
    this.quotedRows = new QuotedRows(delimiter);
  }

  @Override
  public void begin(LineSource lines, RowHandler handler) throws IOException {
    if (!header) {
      findColumns(null, handler);
      skipSeparatorLine(lines, handler);
      return;
    }
    FirstRows rows = new FirstRows(lines);
    int found = HeaderFinder.find(columns, rows);
    if (found < 0) {
      return;
    }
    List<String> headings = rows.fields.get(found);
    List<Line> headerLines = rows.lines.get(found);
    boundary =
        new TableBoundary(
            headings.size(),
            findColumns(headings, handler).positions(),
            headerLines.get(headerLines.size() - 1).number());
    expectedFields = headings.size();
    expectedWhy = "one for each column name";
    names = headings.size() > 1 ? rows.lines.get(found).get(0).text() : "";
    rows.putBackAfter(found, handler);
    HeaderFinder.tell(columns, headings, rows.lines.get(found).get(0).number(), handler);
  }

  private TableRows findColumns(@Nullable List<String> headings, RowHandler handler) {
    TableRows found = new TableRows(columns, headings);
    found.noteUnusedFills(columns, handler);
    table = found;
    needed = found.needed();
    return found;
  }

  private static void skipSeparatorLine(LineSource lines, RowHandler handler) throws IOException {
    Line first = lines.nextNonEmpty(handler);
    if (first != null && separatorIn(first.text()) == null) {
      lines.putBack(List.of(first));
    }
  }

  /** What a line such as {@code sep=;} says, which tells Excel the delimiter; else null. */
  static @Nullable Character separatorIn(String line) {
    String plain = line.replace("\"", "");
    boolean separator =
        plain.length() > SEPARATOR_LINE.length()
            && plain.regionMatches(true, 0, SEPARATOR_LINE, 0, SEPARATOR_LINE.length())
            && plain
                .substring(SEPARATOR_LINE.length() + 1)
                .chars()
                .allMatch(c -> ",;\t ".indexOf(c) >= 0);
    return separator ? plain.charAt(SEPARATOR_LINE.length()) : null;
  }

  @Override
  public boolean readNext(LineSource lines, RowHandler handler) throws IOException {
    Line line = lines.nextNonEmpty(handler);
    TableRows rows = table;
    if (line == null || rows == null) {
      return false;
    }
    text = line.text();
    if (text.equals(names)) {
      if (boundary != null) {
        boundary.resume(line.number());
      }
      handler.leftOut(line.number());
      return true;
    }
    if (text.indexOf('"') >= 0) {
      QuotedRows.Result result = quotedRows.read(line, lines, handler);
      List<String> fields = result.fields();
      long last = line.number() + result.following().size();
      if (fields != null
          && HeaderFinder.values(fields) > 0
          && boundary != null
          && boundary.excludes(line.number(), last, () -> fields, handler)) {
        return true;
      }
      String violation =
          fields == null ? QuotedRows.VIOLATION : countViolation(fields, line.number());
      if (violation == null && fields != null) {
        if (HeaderFinder.values(fields) > 0) {
          rows.hand(line.number(), fields::get, handler);
        }
        return true;
      }
      lines.putBack(result.following());
      if (quoted) {
        handler.rejected(line.number(), String.valueOf(violation));
        return true;
      }
    }
    if (isBlankRow()) {
      return true;
    }
    int fields = split(text);
    if (boundary != null
        && boundary.excludes(
            line.number(), line.number(), () -> Arrays.asList(fields(fields)), handler)) {
      return true;
    }
    if (fields != expectedFields || expectedWhy == null) {
      String violation = countViolation(Arrays.asList(fields(fields)), line.number());
      if (violation != null) {
        handler.rejected(line.number(), violation);
        return true;
      }
    }
    rows.hand(line.number(), this, handler);
    return true;
  }

  private boolean isBlankRow() {
    if (delimiter == '|' && RULE.matcher(text).matches()) {
      return true;
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c != delimiter && !TextNormalizer.isBlank(c)) {
        return false;
      }
    }
    return true;
  }

  private @Nullable String countViolation(List<String> row, long line) {
    int fields = row.size();
    if (expectedWhy == null) {
      if (fields < needed) {
        return "columns: " + fields + " (expected: at least " + needed + ")";
      }
      expectedFields = fields;
      expectedWhy = "as in line " + line;
    }
    boolean complete =
        fields >= needed
            && (fields <= expectedFields
                || HeaderFinder.values(row.subList(expectedFields, fields)) == 0);
    return complete
        ? null
        : "columns: " + fields + " (expected: " + expectedFields + ", " + expectedWhy + ")";
  }

  /** Finds the fields of a line without quotes; returns how many. */
  private int split(String line) {
    int count = 0;
    int start = 0;
    while (true) {
      if (count == ends.length) {
        ends = Arrays.copyOf(ends, 2 * count);
      }
      int end = line.indexOf(delimiter, start);
      if (end < 0) {
        ends[count++] = line.length();
        return count;
      }
      ends[count++] = end;
      start = end + 1;
    }
  }

  /** A field of the line that was split last. */
  @Override
  public String get(int position) {
    return text.substring(position == 0 ? 0 : ends[position - 1] + 1, ends[position]);
  }

  private String[] fields(int count) {
    String[] fields = new String[count];
    for (int i = 0; i < count; i++) {
      fields[i] = get(i);
    }
    return fields;
  }

  /** The rows at the start, among which the names of the columns are looked for. */
  private final class FirstRows implements HeaderFinder.Rows, RowHandler {
    private final LineSource source;
    private final List<List<String>> fields = new ArrayList<>();
    private final List<List<Line>> lines = new ArrayList<>();
    private long rejectedLine;
    private String rejectedReason = "";

    FirstRows(LineSource source) {
      this.source = source;
    }

    @Override
    public @Nullable List<String> get(int position) throws IOException {
      while (fields.size() <= position) {
        Line line = source.nextNonEmpty(this);
        if (line == null) {
          return null;
        }
        if (separatorIn(line.text()) == null) {
          add(line);
        }
      }
      return fields.get(position);
    }

    @Override
    public long line(int position) {
      return lines.get(position).get(0).number();
    }

    private void add(Line line) throws IOException {
      text = line.text();
      List<Line> read = new ArrayList<>(List.of(line));
      List<String> row = null;
      if (text.indexOf('"') >= 0) {
        QuotedRows.Result result = quotedRows.read(line, source, this);
        row = result.fields();
        if (row == null) {
          source.putBack(result.following());
        } else {
          read.addAll(result.following());
        }
      }
      row = row == null ? Arrays.asList(fields(split(text))) : row;
      if (HeaderFinder.values(row) > 0) {
        fields.add(row);
        lines.add(read);
      }
    }

    /** Leaves the rows after one to be read again. */
    void putBackAfter(int position, RowHandler handler) {
      if (rejectedLine > 0) {
        if (rejectedLine < lines.get(position).get(0).number()) {
          // It may have had the names, and the first row would be taken for them.
          throw CliException.usage(
              "line " + rejectedLine + ", above the first row: " + rejectedReason);
        }
        handler.rejected(rejectedLine, rejectedReason);
      }
      source.putBack(
          lines.subList(position + 1, lines.size()).stream().flatMap(List::stream).toList());
    }

    @Override
    public void row(
        long line,
        String key,
        @Nullable String time,
        @Nullable String metric,
        @Nullable String delta,
        @Nullable String eventId,
        @Nullable String user) {}

    @Override
    public void rejected(long line, String reason) {
      if (rejectedLine == 0) {
        rejectedLine = line;
        rejectedReason = reason;
      }
    }
  }
}
