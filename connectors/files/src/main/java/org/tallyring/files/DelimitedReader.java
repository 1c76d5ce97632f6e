package org.tallyring.files;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.LineSource.Line;
import org.tallyring.files.QuoteDetector.Evidence;
import org.tallyring.mapping.InputColumns;
import org.tallyring.mapping.RawRow;
import org.tallyring.mapping.RowHandler;
import org.tallyring.mapping.TextNormalizer;
import org.tallyring.topology.name.SpreadsheetText;

/**
 * Reads rows whose fields are separated by one character.
 *
 * <p>A line without quotes is split at the delimiter, and only the needed fields become strings. A
 * line with quotes goes to {@link QuotedRows}.
 *
 * <p>Spreadsheets write ragged rows, so a row may be shorter than the header if it has the needed
 * fields, or longer if the extra ones are empty. Without a header, the first row with every needed
 * column sets the field count. Blank rows are skipped, as are repeated headers in concatenated
 * files.
 */
final class DelimitedReader implements RowReader, Positions.Fields {

  private static final String SEPARATOR_LINE = "sep=";

  /** The horizontal rule below the header in database output and Markdown tables. */
  private static final Pattern HORIZONTAL_RULE = Pattern.compile("[|+ ]*:?--[-+|: ]*");

  /** The last line of a table that psql prints. */
  private static final Pattern ROW_COUNT = Pattern.compile("\\(\\d+ rows?\\)");

  private static final Pattern OPENING_QUOTE = Pattern.compile("^\"|\\| *\"");

  /**
   * The header of {@code tally export} or of a ranking, which escape formulas. In any other file,
   * an apostrophe is part of its cell.
   */
  private static final Pattern OWN_HEADER = Pattern.compile("(.*,)?rank,key,.+");

  private final InputColumns columns;
  private final char delimiter;
  private final boolean quoted;
  private final boolean header;
  private final QuotedRows quotedRows;
  private final Dialect dialect;
  private final QuoteDetector detector;
  private final boolean detectsQuoting;
  private boolean warnedOfMerge;
  private boolean escapesFormulas;
  private final Set<String> doubts = new HashSet<>();

  private @Nullable TableRows table;
  private @Nullable TableBoundary boundary;
  private int needed = 1;
  private int expectedFields;
  private @Nullable String expectedFieldsReason;

  /**
   * The header line, to detect repetitions. Empty for a single column, where a data row could equal
   * it.
   */
  private String headerLine = "";

  /** The current line. {@code ends[i]} is the end offset of its field i. */
  private String text = "";

  private int[] ends = new int[16];

  /**
   * Creates a reader for one file.
   *
   * @param quoted whether malformed quoting rejects a row; otherwise {@code "} encloses fields only
   *     where that yields a valid row, and is a literal elsewhere
   * @param header whether the file has a header, which is the first line with the given columns
   */
  DelimitedReader(
      InputColumns columns, char delimiter, boolean quoted, boolean header, Dialect dialect) {
    this.columns = columns;
    this.delimiter = delimiter;
    this.quoted = quoted || dialect.quoting() == Quoting.DOUBLE;
    this.dialect = dialect;
    this.detector = new QuoteDetector(delimiter);
    this.detectsQuoting = dialect.quoting() == null && (delimiter == '\t' || !quoted);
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
    List<String> columnNames = rows.fields.get(found);
    List<Line> headerLines = rows.lines.get(found);
    boundary =
        new TableBoundary(
            columnNames.size(),
            findColumns(columnNames, handler).positions(),
            headerLines.get(headerLines.size() - 1).number());
    expectedFields = columnNames.size();
    if (headerLines.get(0).text().contains("\"")
        && columnNames.stream().noneMatch(name -> name.contains("\""))) {
      detector.add(Evidence.QUOTED, headerLines.get(0).number());
    }
    expectedFieldsReason = "one for each column name";
    headerLine = columnNames.size() > 1 ? rows.lines.get(found).get(0).text() : "";
    escapesFormulas = OWN_HEADER.matcher(headerLine).matches();
    rows.putBackAfter(found, handler);
    HeaderFinder.warnOfAmbiguities(
        columns, columnNames, rows.lines.get(found).get(0).number(), handler);
  }

  private TableRows findColumns(@Nullable List<String> columnNames, RowHandler handler) {
    TableRows found = new TableRows(columns, columnNames);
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

  /**
   * Returns the delimiter that an Excel hint such as {@code sep=;} declares, or null for any other
   * line.
   */
  static @Nullable Character separatorIn(String line) {
    String unquoted = line.replace("\"", "");
    boolean separator =
        unquoted.length() > SEPARATOR_LINE.length()
            && unquoted.regionMatches(true, 0, SEPARATOR_LINE, 0, SEPARATOR_LINE.length())
            && unquoted
                .substring(SEPARATOR_LINE.length() + 1)
                .chars()
                .allMatch(c -> ",;\t ".indexOf(c) >= 0);
    return separator ? unquoted.charAt(SEPARATOR_LINE.length()) : null;
  }

  @Override
  public boolean readNext(LineSource lines, RowHandler handler) throws IOException {
    Line line = lines.nextNonEmpty(handler);
    TableRows rows = table;
    if (line == null || rows == null) {
      return false;
    }
    text = line.text();
    if (text.equals(headerLine)) {
      if (boundary != null) {
        boundary.resume(line.number());
      }
      handler.leftOut(line.number());
      return true;
    }
    if ((mayBeQuoted() && readQuoted(line, lines, rows, handler)) || isBlankRow()) {
      return true;
    }
    int fields = split(text);
    if (boundary != null
        && boundary.excludes(
            line.number(), line.number(), () -> Arrays.asList(fields(fields)), handler)) {
      return true;
    }
    if (fields != expectedFields || expectedFieldsReason == null) {
      String violation = countViolation(Arrays.asList(fields(fields)), line.number());
      if (violation != null) {
        handler.rejected(line.number(), violation);
        return true;
      }
    }
    if (delimiter == '|' && fields > expectedFields && text.startsWith("|")) {
      noteOnce(
          "a row has more fields than the header; if a value contains |, " + DatabaseOutput.EXPORTS,
          handler);
    }
    if ((delimiter == '\t' || delimiter == '|')
        && (text.indexOf('\\') >= 0 || text.contains("NULL"))) {
      for (int position : rows.used()) {
        noteOnce(DatabaseOutput.doubt(get(position), delimiter, columns), handler);
      }
    }
    rows.emit(line.number(), unescaped(this), fields, handler);
    return true;
  }

  private Positions.Fields unescaped(Positions.Fields cells) {
    return escapesFormulas ? position -> SpreadsheetText.unescape(cells.get(position)) : cells;
  }

  private void noteOnce(@Nullable String doubt, RowHandler handler) {
    if (doubt != null && doubts.add(doubt)) {
      handler.note(doubt);
    }
  }

  @Override
  public @Nullable QuoteDetector quotes() {
    return detectsQuoting ? detector : null;
  }

  private boolean mayBeQuoted() {
    return dialect.quoting() != Quoting.NONE && text.indexOf('"') >= 0;
  }

  /** Reads a row with quoted fields. Returns false if its quotes are ordinary characters. */
  private boolean readQuoted(Line line, LineSource lines, TableRows rows, RowHandler handler)
      throws IOException {
    QuotedRows.Result result = quotedRows.read(line, lines, handler);
    List<String> fields = result.fields();
    long last = line.number() + result.following().size();
    if (detectsQuoting) {
      Evidence evidence = detector.classify(line, result, expectedFields);
      detector.add(evidence, line.number());
      if (detector.isAmbiguous(evidence)) {
        lines.putBack(result.following());
        handler.rejected(
            line.number(),
            "quotes: may enclose a field, or be ordinary characters (expected: --quote none or --quote double)");
        return true;
      }
      if (evidence == Evidence.MERGES) {
        lines.putBack(result.following());
        return false;
      }
    }
    if (fields != null
        && HeaderFinder.values(fields) > 0
        && boundary != null
        && boundary.excludes(line.number(), last, () -> fields, handler)) {
      return true;
    }
    String violation =
        fields == null ? QuotedRows.VIOLATION : countViolation(fields, line.number());
    if (violation == null && fields != null) {
      warnOfMergedRows(line, result, handler);
      if (delimiter == '|' && dialect.quoting() == null && OPENING_QUOTE.matcher(text).find()) {
        noteOnce(DatabaseOutput.QUOTES, handler);
      }
      if (HeaderFinder.values(fields) > 0) {
        rows.emit(line.number(), unescaped(fields::get), fields.size(), handler);
      }
      return true;
    }
    lines.putBack(result.following());
    if (quoted) {
      handler.rejected(line.number(), String.valueOf(violation));
    }
    return quoted;
  }

  /** Commas are common in quoted text, so lines that look like rows do not overrule RFC 4180. */
  private void warnOfMergedRows(Line line, QuotedRows.Result row, RowHandler handler) {
    if (!warnedOfMerge
        && dialect.quoting() == null
        && !row.following().isEmpty()
        && detector.classify(line, row, expectedFields) == Evidence.MERGES) {
      warnedOfMerge = true;
      handler.note(
          "a quoted field joins lines %d to %d, although each looks like a row; if they are rows, add --quote none"
              .formatted(line.number(), line.number() + row.following().size()));
    }
  }

  private boolean isBlankRow() {
    if (delimiter == '|'
        && (HORIZONTAL_RULE.matcher(text).matches() || ROW_COUNT.matcher(text).matches())) {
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
    if (expectedFieldsReason == null) {
      if (fields < needed) {
        return "columns: " + fields + " (expected: at least " + needed + ")";
      }
      expectedFields = fields;
      expectedFieldsReason = "as in line " + line;
    }
    boolean complete =
        fields >= needed
            && (fields <= expectedFields
                || HeaderFinder.values(row.subList(expectedFields, fields)) == 0
                || isTotalWithExtraField(row));
    return complete
        ? null
        : "columns: "
            + fields
            + " (expected: "
            + expectedFields
            + ", "
            + expectedFieldsReason
            + ")"
            + (delimiter == '|' ? "; if a value contains |, " + DatabaseOutput.EXPORTS : "");
  }

  /** Google Analytics names its total row, which has no key, in a field after the last column. */
  private boolean isTotalWithExtraField(List<String> row) {
    return row.size() == expectedFields + 1
        && TextNormalizer.isBlank(row.get(0))
        && TotalName.isBasic(row.get(expectedFields));
  }

  /** Splits a line without quotes into {@link #ends}, and returns the field count. */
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

  /** Returns a field of the last split line. */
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

  /** Buffers the first rows during the search for the header. */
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
      if (mayBeQuoted()) {
        QuotedRows.Result result = quotedRows.read(line, source, this);
        row =
            detectsQuoting && detector.classify(line, result, 0) == Evidence.MERGES
                ? null
                : result.fields();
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

    /** Pushes back the rows after a position, to be read again as data. */
    void putBackAfter(int position, RowHandler handler) {
      if (rejectedLine > 0) {
        if (rejectedLine < lines.get(position).get(0).number()) {
          // The unreadable line may be the header, and a data row would be mistaken for it.
          throw ConnectorException.invalid(
              "line " + rejectedLine + ", above the first row: " + rejectedReason);
        }
        handler.rejected(rejectedLine, rejectedReason);
      }
      source.putBack(
          lines.subList(position + 1, lines.size()).stream().flatMap(List::stream).toList());
    }

    @Override
    public void row(RawRow row) {}

    @Override
    public void rejected(long line, String reason) {
      if (rejectedLine == 0) {
        rejectedLine = line;
        rejectedReason = reason;
      }
    }
  }
}
