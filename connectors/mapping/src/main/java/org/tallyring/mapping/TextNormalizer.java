package org.tallyring.mapping;

import java.text.Normalizer;

/**
 * Normalizes strings that look identical, so that trailing whitespace or a decomposed accent does
 * not split the count of a key. Not thread-safe.
 */
public final class TextNormalizer {

  /** A string with only lower characters is already in NFC. */
  private static final char FIRST_COMBINING = '\u0300';

  private static final String INVISIBLE = "\u200B\u2060\uFEFF";
  private static final String NO_BREAK = "\u00A0\u2007\u202F";

  private final boolean exact;
  private long changed;

  /**
   * Creates a normalizer.
   *
   * @param exact whether to leave all strings unchanged
   */
  public TextNormalizer(boolean exact) {
    this.exact = exact;
  }

  /** The string without surrounding whitespace and zero-width spaces, in Unicode NFC. */
  public String of(String text) {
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

  /** Normalizes a key, and counts it if it changes. */
  public String ofKey(String key) {
    return counted(key, of(key));
  }

  /** Normalizes each part of a row's key, and counts the key if it changes. */
  String ofKey(RawRow row) {
    return row.keyParts().size() == 1
        ? ofKey(row.key())
        : counted(row.key(), row.withKey(this::of).key());
  }

  private String counted(String key, String normalized) {
    if (normalized.length() != key.length() || !normalized.equals(key)) {
      changed++;
    }
    return normalized;
  }

  /** The number of keys that were changed. */
  public long changed() {
    return changed;
  }

  /** Whether a character is a space or a tab, including no-break and zero-width spaces. */
  public static boolean isBlank(char c) {
    return c <= '\u00A0'
        ? c == ' ' || c == '\t' || c == '\u00A0'
        : Character.isSpaceChar(c) || c == '\u200B' || c == '\uFEFF';
  }

  /** Whether a cell has only whitespace and dashes, as reports and logs write a missing value. */
  public static boolean isPlaceholder(String cell) {
    for (int i = 0; i < cell.length(); i++) {
      char c = cell.charAt(i);
      if (!isBlank(c) && Character.getType(c) != Character.DASH_PUNCTUATION) {
        return false;
      }
    }
    return true;
  }

  /** Whether a string is empty or has only {@linkplain #isBlank(char) whitespace}. */
  public static boolean isBlank(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (!isBlank(text.charAt(i))) {
        return false;
      }
    }
    return true;
  }
}
