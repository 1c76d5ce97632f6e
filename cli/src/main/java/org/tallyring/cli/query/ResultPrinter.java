package org.tallyring.cli.query;

import java.io.PrintWriter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.console.TerminalText;
import org.tallyring.cli.output.Console;
import org.tallyring.cli.output.JsonLine;
import org.tallyring.proto.v1.Dimension;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.query.text.ResultDocument;
import org.tallyring.query.text.ResultTable;

/**
 * Prints the results of queries on standard output, and their notes on standard error. Not
 * thread-safe.
 */
public final class ResultPrinter {
  /** Cursor to the top left, then clear to the end of the screen: no flicker. */
  private static final String HOME = "\u001b[H\u001b[J";

  private final Console console;
  private final ResultFormat format;
  private final CsvWriter csv;

  /** A set, so that a note shared by several parts is printed once. */
  private final Set<String> notes = new LinkedHashSet<>();

  private @Nullable String advice;
  private boolean foundAnything;
  private boolean lacksRanges;

  /** Creates a printer with table output. */
  public ResultPrinter(Console console) {
    this(console, ResultFormat.TABLE);
  }

  ResultPrinter(Console console, ResultFormat format) {
    this.console = console;
    this.format = format;
    this.csv = new CsvWriter(console.out());
  }

  /** Prints a result over the previous one on a terminal, and below it elsewhere. */
  public void redraw(QueryRequest request, QueryResponse response) {
    if (console.terminal().out()) {
      console.out().print(HOME);
    }
    print(request, response);
  }

  void print(QueryRequest request, QueryResponse response) {
    printPart(request, response, /* keyed= */ false);
    finish();
  }

  /**
   * Prints one of several results. {@link #finish} must follow the last.
   *
   * @param keyed whether TSV rows without a key start with that of the query
   */
  void printPart(QueryRequest request, QueryResponse response, boolean keyed) {
    Result result = new Result(request, response);
    PrintWriter out = console.out();
    boolean ofOneKey =
        request.getKeysCount() == 1
            && !result.has(Dimension.Kind.KIND_KEY)
            && !result.has(Dimension.Kind.KIND_TIME);
    switch (format) {
      case TABLE -> new ResultReport(result).print(out);
      case JSON -> JsonLine.print(out, ResultDocument.of(request, response));
      case CSV -> {
        ResultTable table = result.table();
        csv.write(
            ofOneKey
                ? new ResultTable(prepend("key", table.columns()), withKey(request, table.rows()))
                : table);
      }
      case TSV -> {
        List<List<Object>> rows = TsvRows.of(result);
        for (List<Object> row : keyed && ofOneKey ? withKey(request, rows) : rows) {
          out.println(row.stream().map(Result::text).collect(Collectors.joining("\t")));
        }
      }
    }
    addNotes(result);
    out.flush();
  }

  private static List<List<Object>> withKey(QueryRequest request, List<List<Object>> rows) {
    return rows.stream().map(row -> prepend(request.getKeys(0).toStringUtf8(), row)).toList();
  }

  private static <T> List<T> prepend(T first, List<T> rest) {
    return Stream.concat(Stream.of(first), rest.stream()).toList();
  }

  private void addNotes(Result result) {
    QueryRequest request = result.request();
    QueryResponse response = result.response();
    result.gaps().ifPresent(gaps -> notes.add(gaps.incomplete()));
    lacksRanges |= result.lacksRanges();
    notes.addAll(response.getNotesList());
    if (request.getFunnelCount() > 0
        && (format == ResultFormat.TSV || format == ResultFormat.CSV)) {
      notes.add(ActivityTables.resolution(result));
    }
    if (!response.getNextPageToken().isEmpty() && format != ResultFormat.JSON) {
      String nextPage = "next page: --page-token " + response.getNextPageToken();
      if (format == ResultFormat.TABLE) {
        console.out().println(nextPage);
      } else {
        notes.add(nextPage);
      }
    }
    EmptyAdvice.of(result).ifPresentOrElse(text -> advice = text, () -> foundAnything = true);
  }

  /**
   * Returns a failure if ranges are missing, so that a script that reads TSV or CSV can detect a
   * partial result.
   */
  int exitCode() {
    return lacksRanges ? ExitCode.FAILED : ExitCode.DONE;
  }

  /**
   * Prints the notes of all parts. Prints advice only if all parts were empty, because a single key
   * without a count is normal.
   */
  void finish() {
    if (advice != null && !foundAnything) {
      notes.add(advice);
    }
    notes.forEach(note -> console.note(TerminalText.of(note)));
    notes.clear();
    advice = null;
    foundAnything = false;
  }
}
