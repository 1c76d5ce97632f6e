package org.tallyring.files;

import com.google.common.base.Splitter;
import java.util.BitSet;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** How strongly a cell suggests that its row is a total, weakest first. */
enum TotalName {
  NONE,
  /** Starts or ends with the word, as both {@code East Total} and {@code Total Recall} do. */
  PHRASE,
  /** The word alone, which may still be a key. */
  WORD,
  /** A name that only reports use, such as {@code Grand total} or {@code Total: Account}. */
  CERTAIN;

  private static final int MAX_LENGTH = 100;
  private static final String BASIC_WORDS =
      "total|totals|sum|summe|gesamt|somme|suma|totale|totaal";

  /** The escaped words are Russian, Japanese, Chinese and Korean. */
  private static final String WORDS =
      BASIC_WORDS
          + "|totalt|totales|totaux|summa|insgesamt|gesamtsumme|gesamtergebnis|zwischensumme|razem|toplam|celkem"
          + "|\u0438\u0442\u043E\u0433\u043E|\u0432\u0441\u0435\u0433\u043E|\u5408\u8A08|\u7DCF\u8A08|\u5408\u8BA1|\u603B\u8BA1|\uD569\uACC4";

  /** The hashes of the first three characters of each word, or of both if it has two. */
  private static final BitSet STEMS = new BitSet();

  static {
    for (String word : Splitter.on('|').split(WORDS)) {
      STEMS.set(word.chars().limit(3).reduce(0, TotalName::roll));
    }
  }

  private static final Pattern BASIC =
      Pattern.compile("(?iu)\\s*(grand |sub-?)?(" + BASIC_WORDS + ")\\W*");
  private static final Pattern WORD_NAME = pattern("@(\\W*| \\(.*\\)| - .*)");
  private static final Pattern CERTAIN_NAME =
      pattern(
          "(grand |overall |report |sub[- ]?)@\\W*|@\\s*[:\uFF1A]\\s+\\p{L}.*|@ (g[e\u00E9]n[e\u00E9]ral|geral|result|(for |of )?all .*)");
  private static final Pattern PHRASE_NAME = pattern("(grand |sub-?)?@[ :\uFF1A].*|.* totals?:?");
  private static final Pattern QUALIFIED = Pattern.compile("(.+ )totals?");

  private static Pattern pattern(String form) {
    return Pattern.compile("(?iU)[\\s*(\\[]*(" + form.replace("@", "(" + WORDS + ")") + ")");
  }

  /** Whether a cell is one of the most common names, which need no sum where a time is missing. */
  static boolean isBasic(String cell) {
    return !cell.isEmpty()
        && "TtSsGg ".indexOf(cell.charAt(0)) >= 0
        && BASIC.matcher(cell).matches();
  }

  /** Whether a cell is the total of its own column, as {@code Service total} is in AWS reports. */
  static boolean isOfColumn(String cell, String column) {
    Matcher name = QUALIFIED.matcher(cell.strip().toLowerCase(Locale.ROOT));
    // The column of "Linked account total" is "Linked account name".
    return name.matches()
        && (column.strip().toLowerCase(Locale.ROOT) + " ").startsWith(name.group(1));
  }

  static TotalName of(String cell) {
    String text = cell.strip();
    if (!mayMatch(text)) {
      return NONE;
    }
    if (WORD_NAME.matcher(text).matches()) {
      return WORD;
    }
    if (CERTAIN_NAME.matcher(text).matches()) {
      return CERTAIN;
    }
    return PHRASE_NAME.matcher(text).matches() ? PHRASE : NONE;
  }

  /** This runs for every cell, so most must not reach a pattern. */
  private static boolean mayMatch(String text) {
    if (text.length() > MAX_LENGTH) {
      return false;
    }
    int hash = 0;
    for (int i = 0; i < text.length(); i++) {
      hash = roll(hash, Character.toLowerCase(text.charAt(i)));
      if (STEMS.get(hash)) {
        return true;
      }
    }
    return false;
  }

  /** Appends a character to a hash of the last three. */
  private static int roll(int hash, int c) {
    return (hash << 6 | (c & 0x3F)) & 0x3FFFF;
  }

  /** The next stronger value, for a row that also lacks a value that other rows have. */
  TotalName stronger() {
    return this == PHRASE ? WORD : this == WORD ? CERTAIN : this;
  }
}
