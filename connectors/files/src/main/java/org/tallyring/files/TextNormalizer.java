package org.tallyring.files;

import java.text.Normalizer;

/**
 * Makes texts alike that look alike: a key with a blank behind it, or with its accent as a
 * character of its own, would be counted apart from the same key without. Not thread-safe.
 */
final class TextNormalizer {

  /** Below this one no character changes when it is composed with another. */
  private static final char FIRST_COMBINING = '\u0300';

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

  /** The text without blanks around it, with letters and their accents in one character. */
  String of(String text) {
    if (exact) {
      return text;
    }
    int start = 0;
    int end = text.length();
    while (start < end && isBlank(text.charAt(start))) {
      start++;
    }
    while (end > start && isBlank(text.charAt(end - 1))) {
      end--;
    }
    String stripped = text.substring(start, end);
    for (int i = 0; i < stripped.length(); i++) {
      if (stripped.charAt(i) >= FIRST_COMBINING) {
        return Normalizer.normalize(stripped, Normalizer.Form.NFC);
      }
    }
    return stripped;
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
