package org.tallyring.files.content;

/**
 * The bytes of a text that are not ASCII, in runs. In a Western language they are single letters
 * with an accent within words, and signs; in other code pages they are whole words, or stand where
 * no Western letter would.
 */
final class HighBytes {

  private static final int MAX_WESTERN_RUN = 2;

  /** Quotes, dashes, the euro and other signs stand beside letters too. */
  private static final String SIGNS_OF_1252 =
      "\u0080\u0082\u0084\u0085\u0089\u008B\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0099\u009B";

  private static final String CAPITALS_OF_1252 = "\u008A\u008C\u008E\u009F";
  private static final String SMALL_OF_1252 = "\u009A\u009C\u009E";

  private final byte[] bytes;
  private final int end;
  private int lines;
  private int damagedLines;
  private int runs;
  private int foreignRuns;
  private int utf8Runs;

  HighBytes(byte[] bytes, int end) {
    this.bytes = bytes;
    this.end = end;
    boolean damaged = false;
    for (int i = 0; i < end; i++) {
      if (bytes[i] < 0) {
        int start = i;
        while (i + 1 < end && bytes[i + 1] < 0) {
          i++;
        }
        damaged |= addRun(start, i + 1);
      } else if (bytes[i] == '\n' || bytes[i] == '\r' || i == end - 1) {
        lines++;
        damagedLines += damaged ? 1 : 0;
        damaged = false;
      }
    }
    damagedLines += damaged ? 1 : 0;
  }

  /** Returns whether the run is no UTF-8. */
  private boolean addRun(int from, int to) {
    if (TextEncoding.isUtf8(bytes, from, to)) {
      utf8Runs++;
      return false;
    }
    runs++;
    if (to - from > MAX_WESTERN_RUN || !isWestern(from, to)) {
      foreignRuns++;
    }
    return true;
  }

  private boolean isWestern(int from, int to) {
    boolean alone = (from == 0 || bytes[from - 1] <= ' ') && to < end && bytes[to] == ' ';
    boolean beside = isLetter(from - 1) || isLetter(to) || alone;
    for (int i = from; i < to; i++) {
      char c = (char) (bytes[i] & 0xFF);
      boolean capital = (c >= 0xC0 && c <= 0xDE) || CAPITALS_OF_1252.indexOf(c) >= 0;
      boolean small = c >= 0xDF || SMALL_OF_1252.indexOf(c) >= 0;
      boolean afterSmall = i > 0 && bytes[i - 1] >= 'a' && bytes[i - 1] <= 'z';
      if (capital ? afterSmall || !beside : small && !beside) {
        return false;
      }
      if (!capital && !small && c < 0xA0 && SIGNS_OF_1252.indexOf(c) < 0) {
        return false;
      }
      boolean betweenLetters = isLetter(i - 1) && isLetter(i + 1);
      // An apostrophe, a hyphen of a typesetter and the dot of Catalan may.
      if (!capital && !small && betweenLetters && "\u0092\u0096\u00AD\u00B7\u00A0".indexOf(c) < 0) {
        return false;
      }
    }
    return true;
  }

  private boolean isLetter(int at) {
    if (at < 0 || at >= end) {
      return false;
    }
    int lower = bytes[at] | 0x20;
    return bytes[at] > 0 && lower >= 'a' && lower <= 'z';
  }

  /** Whether most of them are characters of UTF-8; a few are so by chance. */
  boolean isMostlyUtf8() {
    return utf8Runs > runs;
  }

  /** Whether nearly all of them are as in a text of a Western language. */
  boolean isWestern() {
    return foreignRuns * 10 <= runs;
  }

  int lines() {
    return lines;
  }

  /** How many lines have bytes that are no UTF-8. */
  int damagedLines() {
    return damagedLines;
  }
}
