package org.tallyring.cli.console;

/**
 * Escapes strings from files and servers for a terminal, where control characters could move the
 * cursor or overwrite earlier output.
 */
public final class TerminalText {

  private TerminalText() {}

  /** Returns the text with control and invisible characters escaped as in Java source code. */
  public static String of(String text) {
    if (text.codePoints().noneMatch(TerminalText::isControl)) {
      return text;
    }
    StringBuilder escaped = new StringBuilder();
    int previous = 0;
    for (int c : text.codePoints().toArray()) {
      switch (c) {
        case '\n' -> escaped.append("\\n");
        case '\r' -> escaped.append("\\r");
        case '\t' -> escaped.append("\\t");
        default -> {
          if (!isControl(c) || joins(previous, c)) {
            escaped.appendCodePoint(c);
          } else {
            for (char unit : Character.toChars(c)) {
              escaped.append(String.format("\\u%04x", (int) unit));
            }
          }
        }
      }
      previous = c;
    }
    return escaped.toString();
  }

  /** Format characters include the bidirectional controls and the zero-width characters. */
  private static boolean isControl(int c) {
    return switch (Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          true;
      // The grapheme joiner and the Hangul fillers are invisible, but in other categories.
      default -> c == 0x034F || c == 0x115F || c == 0x1160 || c == 0x3164 || c == 0xFFA0;
    };
  }

  /** Emoji, Persian and Indic scripts need the zero-width joiner and non-joiner to display. */
  private static boolean joins(int previous, int c) {
    return (c == 0x200C || c == 0x200D) && previous > 0x7F && !isControl(previous);
  }
}
