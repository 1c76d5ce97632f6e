package org.tallyring.console.terminal;

/**
 * Text of files and servers on its way to a terminal, which takes some characters for commands:
 * they could move the cursor, or change what stands there already.
 */
public final class TerminalText {

  private TerminalText() {}

  /** Returns the text with control and invisible characters escaped as in Java source code. */
  public static String of(String text) {
    if (text.codePoints().noneMatch(TerminalText::isControl)) {
      return text;
    }
    StringBuilder shown = new StringBuilder();
    int previous = 0;
    for (int c : text.codePoints().toArray()) {
      switch (c) {
        case '\n' -> shown.append("\\n");
        case '\r' -> shown.append("\\r");
        case '\t' -> shown.append("\\t");
        default -> {
          if (!isControl(c) || joins(previous, c)) {
            shown.appendCodePoint(c);
          } else {
            for (char unit : Character.toChars(c)) {
              shown.append(String.format("\\u%04x", (int) unit));
            }
          }
        }
      }
      previous = c;
    }
    return shown.toString();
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
