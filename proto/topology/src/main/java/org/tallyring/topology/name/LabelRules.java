package org.tallyring.topology.name;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Validates label values, which follow {@link KeyRules} and have at most {@value #MAX_LENGTH}
 * bytes. Label names follow {@link NameRules}. Stateless and thread-safe.
 */
public final class LabelRules {

  /** The maximum number of labels per metric. */
  public static final int MAX_LABELS = 4;

  /** The maximum length of a value, in bytes. */
  public static final int MAX_LENGTH = 1_024;

  /** The value under which increments without the label are counted. */
  public static final String NONE = "none";

  /**
   * The stored value of a label whose own value was over the cardinality limit. Its control
   * character keeps it apart from all valid values.
   */
  public static final String UNKNOWN = "\032unknown";

  private LabelRules() {}

  /** Returns whether a value means that the label is absent. */
  public static boolean isNone(String value) {
    return value.isEmpty() || value.equals(NONE);
  }

  /**
   * Returns the error message for a value; null if it is valid or absent.
   *
   * @param name the field name for the error message
   */
  public static @Nullable String violation(String name, String value) {
    if (isNone(value)) {
      return null;
    }
    byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
    return bytes.length > MAX_LENGTH
        ? name + ": " + bytes.length + " bytes (expected: at most " + MAX_LENGTH + ")"
        : KeyRules.violation(name, bytes, 0, bytes.length, MAX_LENGTH);
  }
}
