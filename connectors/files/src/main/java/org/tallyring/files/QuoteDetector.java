package org.tallyring.files;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.files.LineSource.Line;

/**
 * Decides whether double quotes enclose the fields of a file. Spreadsheets quote tab-separated
 * fields, but most programs do not, and then two stray quotes would merge all rows between them.
 * Not thread-safe.
 *
 * <p>Quotes enclose fields if they surround a column name, a delimiter, a line break or a doubled
 * quote. They are ordinary if the quoting is malformed or would merge complete rows. Evidence of
 * both stops the import, if a row depends on it. Without either, they enclose fields unless one has
 * a bare quote, as in {@code 27"}. Of a stream only the head is scanned: later quotes never merge
 * complete rows, and an ambiguous row is rejected.
 */
final class QuoteDetector {

  /** What a row with a quote shows. */
  enum Evidence {
    /** Quotes protect a delimiter, a line break or a doubled quote, or enclose a column name. */
    QUOTED,
    /** A field starts with a quote, but its quoting is malformed. */
    MALFORMED,
    /** Quoting would merge fields or lines that form complete rows. */
    MERGES,
    /** Quoting would merge lines of which only some look like rows. */
    MAY_MERGE,
    /** Quotes enclose a field that does not need them. */
    ENCLOSED,
    /** A quote is inside an unquoted field, where few writers that quote would leave it. */
    INSIDE,
    NONE
  }

  private final char delimiter;
  private final Splitter splitter;
  private final Map<Evidence, Long> firstLines = new EnumMap<>(Evidence.class);

  QuoteDetector(char delimiter) {
    this.delimiter = delimiter;
    this.splitter = Splitter.on(delimiter).trimResults();
  }

  /**
   * Classifies a line with a quote.
   *
   * @param quoted the row that starts there if quotes enclose fields
   * @param columns the width of the table; 0 if it is unknown
   */
  Evidence classify(Line line, QuotedRows.Result quoted, int columns) {
    List<String> literal = splitter.splitToList(line.text());
    if (literal.stream().noneMatch(field -> field.startsWith("\""))) {
      return Evidence.INSIDE;
    }
    int width = columns == 0 ? literal.size() : columns;
    List<Integer> widths =
        quoted.following().stream()
            .filter(next -> !next.text().isBlank())
            .map(next -> splitter.splitToList(next.text()).size())
            .toList();
    boolean areRows =
        literal.size() >= width && widths.stream().allMatch(each -> each == literal.size());
    List<String> fields = quoted.fields();
    if (fields == null) {
      // A growing file, or the head of a stream, may end inside a quoted field.
      String last = literal.get(literal.size() - 1);
      boolean mayBeCutOff =
          widths.isEmpty() && last.startsWith("\"") && CharMatcher.is('"').countIn(last) % 2 == 1;
      return areRows && !mayBeCutOff ? Evidence.MALFORMED : Evidence.NONE;
    }
    if (!widths.isEmpty()) {
      if (areRows) {
        return width > 1 ? Evidence.MERGES : Evidence.MAY_MERGE;
      }
      boolean spansColumns =
          fields.stream()
              .anyMatch(field -> field.indexOf('\n') >= 0 && field.indexOf(delimiter) >= 0);
      long rows =
          Stream.concat(Stream.of(literal.size()), widths.stream())
              .filter(each -> each > 1)
              .count();
      return spansColumns && rows > 1 ? Evidence.MAY_MERGE : Evidence.QUOTED;
    }
    if (fields.size() < literal.size()) {
      return literal.size() == columns ? Evidence.MERGES : Evidence.QUOTED;
    }
    return IntStream.range(0, literal.size())
            .anyMatch(i -> literal.get(i).startsWith("\"") && fields.get(i).contains("\""))
        ? Evidence.QUOTED
        : Evidence.ENCLOSED;
  }

  void add(Evidence evidence, long line) {
    firstLines.putIfAbsent(evidence, line);
  }

  /** Whether the rows so far leave open how to read a row. */
  boolean isAmbiguous(Evidence row) {
    return row == Evidence.MAY_MERGE || (row == Evidence.MERGES && first(Evidence.QUOTED) > 0);
  }

  /**
   * Returns the quoting of the whole file; null if each row can decide its own.
   *
   * @throws ConnectorException if the evidence is missing or contradictory, and a row depends on it
   */
  @Nullable Quoting decide(String file, Consumer<String> notes) {
    long quoted = first(Evidence.QUOTED);
    long literal = first(Evidence.MERGES, Evidence.MALFORMED);
    long dependent = first(Evidence.MERGES, Evidence.MAY_MERGE, Evidence.ENCLOSED);
    if (quoted > 0 && literal > 0 && dependent > 0) {
      throw undecided(
          file,
          "line "
              + quoted
              + " has a quoted field, but the quote in line "
              + literal
              + " looks like an ordinary character");
    }
    long merging = first(Evidence.MAY_MERGE);
    // The closing quote of a field of several lines would count as one inside a field.
    if (literal == 0 && dependent > 0 && merging == 0) {
      literal = first(Evidence.INSIDE);
    }
    if (quoted == 0 && literal > 0) {
      notes.accept(
          file
              + ": quotes are read as ordinary characters, like that in line "
              + literal
              + "; --quote overrides this");
      return Quoting.NONE;
    }

    if (merging > 0) {
      throw undecided(
          file,
          "the quote in line "
              + merging
              + " starts a field of several lines, or is an ordinary character");
    }
    if (quoted == 0 && dependent > 0 && delimiter == '\t') {
      notes.accept(file + ": " + DatabaseOutput.QUOTES);
    }
    return null;
  }

  /** The first line with one of some kinds of evidence; 0 if there is none. */
  private long first(Evidence... kinds) {
    return Stream.of(kinds)
        .mapToLong(kind -> firstLines.getOrDefault(kind, 0L))
        .filter(line -> line > 0)
        .min()
        .orElse(0);
  }

  private static ConnectorException undecided(String file, String why) {
    return ConnectorException.invalid(
        file + ": " + why + ". Set --quote to none or double. Nothing was counted");
  }
}
