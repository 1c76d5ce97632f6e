package org.tallyring.files;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tallyring.mapping.ColumnRef;
import org.tallyring.mapping.InputColumns;

/**
 * Recognizes what the clients of databases print by default, and names the export that a file
 * should come from. Those layouts cannot hold every value, so they get no parser.
 */
final class DatabaseOutput {

  static final String EXPORTS =
      "export the table with `psql --csv` or `sqlite3 -csv -header`; or with `mysql --batch --raw`, and add --quote none --null NULL";

  static final String QUOTES =
      "double quotes are read as enclosing a field; if a database wrote them as part of a value, add --quote none";

  private static final String REDIS_EXPORT =
      "export it with `redis-cli --raw zrange KEY 0 -1 withscores | paste - -`, and add --no-header --quote none --key 1 --delta 2";

  private static final String SCORE = "-?\\d[\\d.e+-]*+";
  private static final String MEMBER = "\"(?:[^\"\\\\]++|\\\\.)*+\"";
  private static final String REDIS_PAIR = MEMBER + ",\"" + SCORE + "\"";

  /** Two members, one with an escaped byte, or the first in JSON. */
  private static final Pattern REDIS_CSV =
      Pattern.compile(
          REDIS_PAIR
              + ","
              + REDIS_PAIR
              + "|(?=.*\\\\x)"
              + REDIS_PAIR
              + "$|\\[\\["
              + MEMBER
              + ","
              + SCORE
              + "]");

  private static final Pattern REDIS_SCORE = Pattern.compile("(?: *\\d+\\) )?\"?" + SCORE + "\"?");

  /** The first line of a table with drawn borders, or of one with a line for each column. */
  private static final Pattern LAYOUT =
      Pattern.compile("┌[─┬]+┐|-\\[ RECORD 1 ][-+]*|\\*+ 1\\. row \\*+| *\\w+ = .*");

  /** The second line of a table whose columns are aligned with spaces. */
  private static final Pattern SPACED_RULE = Pattern.compile("-+(?:  -+)+ *");

  private DatabaseOutput() {}

  /**
   * Says why a table with these first lines cannot be read; null if nothing is known against it.
   */
  static @Nullable String problem(List<String> lines, InputColumns columns) {
    if (lines.isEmpty()) {
      return null;
    }
    boolean readsTwoColumns = columns.hasNumbers() && columns.areIn(List.of("", ""));
    if (readsTwoColumns && lines.size() == 1 && REDIS_CSV.matcher(lines.get(0)).lookingAt()) {
      return "its only line has members and scores, as redis-cli prints them with --csv or --json; "
          + REDIS_EXPORT;
    }
    if (readsTwoColumns && !columns.areIn(List.of("")) && alternates(lines)) {
      return "members and scores are on alternate lines, as redis-cli prints them; " + REDIS_EXPORT;
    }
    boolean isLayout =
        LAYOUT.matcher(lines.get(0)).matches()
            && (!lines.get(0).contains(" = ")
                || (columns.given().stream().noneMatch(ColumnRef::isNumber)
                    && lines.stream().allMatch(line -> line.contains(" = "))));
    return columns.given().size() > 1
            && (isLayout || (lines.size() > 1 && SPACED_RULE.matcher(lines.get(1)).matches()))
        ? "it is laid out for reading, as a database's client prints it; " + EXPORTS
        : null;
  }

  private static boolean alternates(List<String> lines) {
    return lines.size() > 1
        && IntStream.range(0, lines.size() / 2)
            .allMatch(pair -> REDIS_SCORE.matcher(lines.get(2 * pair + 1)).matches());
  }

  /**
   * Says how a cell between tabs or bars may differ from the value that a database holds; else
   * null.
   */
  static @Nullable String doubt(String cell, char delimiter, InputColumns columns) {
    String value = cell.strip();
    if ((value.equals("NULL") || value.equals("\\N")) && !columns.nulls().contains(value)) {
      return "%s is read as a string; if it stands for no value, add --null '%1$s'"
          .formatted(value);
    }
    boolean escaped = value.contains("\\\\") || value.contains("\\t") || value.contains("\\n");
    return delimiter == '\t' && escaped
        ? "backslashes are read as they are; if a database wrote them as escapes, " + EXPORTS
        : null;
  }
}
