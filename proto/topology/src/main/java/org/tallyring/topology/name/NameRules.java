package org.tallyring.topology.name;

import org.jspecify.annotations.Nullable;

/**
 * Validates the names of namespaces, metrics and shards: {@value #PATTERN}.
 *
 * <p>A name is used as a ZooKeeper node, a URL segment, a metric label and a command-line argument,
 * and needs no quoting in any of them. Stateless and thread-safe.
 */
public final class NameRules {

  /** The rule as a regular expression. */
  public static final String PATTERN = "[a-z0-9][a-z0-9_-]{0,63}";

  private static final int MAX_LENGTH = 64;

  private NameRules() {}

  /**
   * Returns the error message for a name; null if it is valid.
   *
   * @param field the field name that starts the message, for example {@code metric}
   */
  public static @Nullable String violation(String field, String name) {
    boolean valid =
        !name.isEmpty() && name.length() <= MAX_LENGTH && isAlphanumeric(name.charAt(0));
    for (int i = 1; valid && i < name.length(); i++) {
      char c = name.charAt(i);
      valid = isAlphanumeric(c) || c == '_' || c == '-';
    }
    return valid ? null : field + ": " + sanitized(name) + " (expected: " + PATTERN + ")";
  }

  private static boolean isAlphanumeric(char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
  }

  /** Makes a name safe to log: truncated, and on one line. */
  private static String sanitized(String name) {
    if (name.isEmpty()) {
      return "\"\"";
    }
    StringBuilder text = new StringBuilder();
    name.codePoints()
        .limit(MAX_LENGTH + 1L)
        .map(
            c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE ? '?' : c)
        .forEach(text::appendCodePoint);
    return text.length() < name.length() ? text + "…" : text.toString();
  }
}
