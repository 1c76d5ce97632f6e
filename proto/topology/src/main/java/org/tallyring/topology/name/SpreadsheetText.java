package org.tallyring.topology.name;

import java.util.regex.Pattern;

/** Prevents CSV injection: a spreadsheet must not read a key or label value as a formula. */
public final class SpreadsheetText {

  /**
   * Where a cell could start. Quoting is not enough: a spreadsheet that splits at semicolons or
   * tabs finds the quote in the middle of a cell, and ignores it.
   */
  private static final String CELL_START = "(?:^|(?<=[;\\t\\r\\n]))";

  /** A formula that already follows apostrophes gets one more, which makes escaping reversible. */
  private static final String FORMULA = "(?='*+[ \"]*+[=+@-])";

  private static final Pattern FORMULA_START = Pattern.compile(CELL_START + FORMULA);
  private static final Pattern ESCAPE = Pattern.compile(CELL_START + "'" + FORMULA);
  private static final Pattern NEEDS_QUOTES = Pattern.compile("[\",;\\t\\r\\n]|^ | $");

  private SpreadsheetText() {}

  /** Formats a CSV cell, with an apostrophe wherever a formula could start. */
  public static String csvCell(String text) {
    String escaped = FORMULA_START.matcher(text).replaceAll("'");
    return NEEDS_QUOTES.matcher(escaped).find()
        ? '"' + escaped.replace("\"", "\"\"") + '"'
        : escaped;
  }

  /** Removes the apostrophes that {@link #csvCell} has added, from a cell without its quotes. */
  public static String unescape(String cell) {
    return cell.indexOf('\'') < 0 ? cell : ESCAPE.matcher(cell).replaceAll("");
  }
}
