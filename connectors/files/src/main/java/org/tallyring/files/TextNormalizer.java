package org.tallyring.files;

import java.text.Normalizer;

/**
 * Makes texts alike that look alike: a key with a blank behind it, or with its accent as a
 * character of its own, would be counted apart from the same key without. Not thread-safe.
 */
final class TextNormalizer {

  /** Below this one no character changes when it is composed with another. */
  private static final char FIRST_COMBINING = '\u0300';

  private static final String INVISIBLE = "\u200B\u2060\uFEFF";
  private static final String NO_BREAK = "\u00A0\u2007\u202F";

  private final boolean exact;
  private long changed;

  /**
   * Has changed nothing yet.
   *
   * @param exact whether to leave all texts as they are
   */
  TextNormalizer(boolean exact) {
    this.exact = exact;
  }

  /** The string without surrounding whitespace and zero-width spaces, in Unicode NFC. */
  String of(String text) {
    if (exact) {
      return text;
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= FIRST_COMBINING || c == '\u00A0') {
        return Normalizer.normalize(strip(visible(text)), Normalizer.Form.NFC);
      }
    }
    return strip(text);
  }

  /**
   * Removes zero-width spaces, and replaces no-break spaces with plain ones. Joiners, soft hyphens
   * and direction marks stay, because they belong to real names.
   */
  private static String visible(String text) {
    StringBuilder visible = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (INVISIBLE.indexOf(c) < 0) {
        visible.append(NO_BREAK.indexOf(c) < 0 ? c : ' ');
      }
    }
    return visible.toString();
  }

  private static String strip(String text) {
    int start = 0;
    int end = text.length();
    while (start < end && isBlank(text.charAt(start))) {
      start++;
    }
    while (end > start && isBlank(text.charAt(end - 1))) {
      end--;
    }
    return text.substring(start, end);
  }

  /** The same of a key; counts those that it changes. */
  String ofKey(String key) {
    String plain = of(key);
    if (plain.length() != key.length() || !plain.equals(key)) {
      changed++;
    }
    return plain;
  }

  /** How many keys were changed. */
  long changed() {
    return changed;
  }

  /** Whether a character is a blank, also one that does not break, or has no width. */
  static boolean isBlank(char c) {
    return c <= '\u00A0'
        ? c == ' ' || c == '\t' || c == '\u00A0'
        : Character.isSpaceChar(c) || c == '\u200B' || c == '\uFEFF';
  }

  /** Whether there is nothing else than blanks in a text. */
  static boolean isBlank(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (!isBlank(text.charAt(i))) {
        return false;
      }
    }
    return true;
  }
}
