package org.tallyring.console.terminal;

/**
 * Text of files and servers on its way to a terminal, which takes some characters for commands:
 * they could move the cursor, or change what stands there already.
 */
public final class TerminalText {

  private TerminalText() {}

  /** The text with control characters as they are written in source code. */
  public static String of(String text) {
    if (text.chars().noneMatch(TerminalText::isControl)) {
      return text;
    }
    StringBuilder shown = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '\n' -> shown.append("\\n");
        case '\r' -> shown.append("\\r");
        case '\t' -> shown.append("\\t");
        default -> shown.append(isControl(c) ? String.format("\\u%04x", (int) c) : c);
      }
    }
    return shown.toString();
  }

  /** Also the characters that change the direction of writing. */
  private static boolean isControl(int c) {
    return Character.isISOControl(c)
        || (c >= 0x202A && c <= 0x202E)
        || (c >= 0x2066 && c <= 0x2069);
  }
}
