package org.tallyring.topology.name;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What the value of a label may be: as a key, and at most {@value #MAX_LENGTH} bytes. Names of
 * labels follow {@link NameRules}. Stateless and thread-safe.
 */
public final class LabelRules {

  /** The most labels that a metric can have. */
  public static final int MAX_LABELS = 4;

  /** The most bytes that a value can have. */
  public static final int MAX_LENGTH = 1_024;

  /** What increments without a value count under. */
  public static final String NONE = "none";

  private LabelRules() {}

  /** Whether a value says that there is none. */
  public static boolean isNone(String value) {
    return value.isEmpty() || value.equals(NONE);
  }

  /**
   * What is wrong with a value, in a sentence; null if it is valid or none.
   *
   * @param name what the sentence calls it
   */
  public static @Nullable String violation(String name, String value) {
    if (isNone(value)) {
      return null;
    }
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    return bytes.length > MAX_LENGTH
        ? name + ": " + bytes.length + " bytes (expected: at most " + MAX_LENGTH + ")"
        : KeyRules.violation(name, bytes, 0, bytes.length);
  }
}
