package org.tallyring.files.content;

/**
 * Classifies the runs of non-ASCII bytes in a file, to recognize windows-1252. In Western languages
 * they are single accented letters inside words, or symbols. In other code pages they form whole
 * words, or appear where no Western letter would.
 */
final class HighBytes {

  private static final int MAX_WESTERN_RUN = 2;

  /**
   * The quotes, dashes, euro sign and other symbols of windows-1252, which may be next to letters.
   */
  private static final String CP1252_SYMBOLS =
      "\u0080\u0082\u0084\u0085\u0089\u008B\u0091\u0092\u0093\u0094\u0095\u0096\u0097\u0099\u009B";

  private static final String CP1252_UPPER_CASE = "\u008A\u008C\u008E\u009F";
  private static final String CP1252_LOWER_CASE = "\u009A\u009C\u009E";

  private final byte[] bytes;
  private final int end;
  private int lines;
  private int invalidLines;
  private int nonUtf8Runs;
  private int nonWesternRuns;
  private int utf8Runs;

  HighBytes(byte[] bytes, int end) {
    this.bytes = bytes;
    this.end = end;
    boolean invalid = false;
    for (int i = 0; i < end; i++) {
      if (bytes[i] < 0) {
        int start = i;
        while (i + 1 < end && bytes[i + 1] < 0) {
          i++;
        }
        invalid |= addRun(start, i + 1);
      } else if (bytes[i] == '\n' || bytes[i] == '\r' || i == end - 1) {
        lines++;
        invalidLines += invalid ? 1 : 0;
        invalid = false;
      }
    }
    invalidLines += invalid ? 1 : 0;
  }

  /** Returns whether the run is invalid UTF-8. */
  private boolean addRun(int from, int to) {
    if (TextEncoding.isUtf8(bytes, from, to)) {
      utf8Runs++;
      return false;
    }
    nonUtf8Runs++;
    if (to - from > MAX_WESTERN_RUN || !isWestern(from, to)) {
      nonWesternRuns++;
    }
    return true;
  }

  private boolean isWestern(int from, int to) {
    boolean alone = (from == 0 || bytes[from - 1] <= ' ') && to < end && bytes[to] == ' ';
    boolean letterPlausible = isLetter(from - 1) || isLetter(to) || alone;
    for (int i = from; i < to; i++) {
      char c = (char) (bytes[i] & 0xFF);
      boolean upperCase = (c >= 0xC0 && c <= 0xDE) || CP1252_UPPER_CASE.indexOf(c) >= 0;
      boolean lowerCase = c >= 0xDF || CP1252_LOWER_CASE.indexOf(c) >= 0;
      boolean afterLowerCase = i > 0 && bytes[i - 1] >= 'a' && bytes[i - 1] <= 'z';
      if (upperCase ? afterLowerCase || !letterPlausible : lowerCase && !letterPlausible) {
        return false;
      }
      if (!upperCase && !lowerCase && c < 0xA0 && CP1252_SYMBOLS.indexOf(c) < 0) {
        return false;
      }
      boolean betweenLetters = isLetter(i - 1) && isLetter(i + 1);
      // Only an apostrophe, an en dash, a soft hyphen, the Catalan middle dot or a no-break space
      // may appear between letters.
      if (!upperCase
          && !lowerCase
          && betweenLetters
          && "\u0092\u0096\u00AD\u00B7\u00A0".indexOf(c) < 0) {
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

  /** Whether most runs are valid UTF-8. A few are valid by coincidence in other encodings. */
  boolean isMostlyUtf8() {
    return utf8Runs > nonUtf8Runs;
  }

  /** Whether at least 90% of the non-UTF-8 runs are plausible in a Western language. */
  boolean isWestern() {
    return nonWesternRuns * 10 <= nonUtf8Runs;
  }

  int lines() {
    return lines;
  }

  /** The number of lines with invalid UTF-8. */
  int invalidLines() {
    return invalidLines;
  }
}
