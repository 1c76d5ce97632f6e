package org.tallyring.topology.name;

import java.util.regex.Pattern;

/** Prevents CSV injection: a spreadsheet must not read a key or label value as a formula. */
public final class SpreadsheetText {

  /**
   * Matches where a cell could start with a formula. Quoting is not enough: a spreadsheet that
   * splits at semicolons or tabs finds the quote in the middle of a cell, and ignores it.
   */
  private static final Pattern FORMULA_START =
      Pattern.compile("(?:^|(?<=[;\\t\\r\\n]))(?=[ \"]*+[=+@-])");

  private SpreadsheetText() {}

  /** Inserts an apostrophe wherever a formula could start. */
  public static String escape(String text) {
    return FORMULA_START.matcher(text).replaceAll("'");
  }
}
