package org.tallyring.proto.namespace;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.time.DurationText;

/**
 * The field values in a JSON body or on a command line. A getter returns null for an absent field,
 * and throws {@link #invalid} for a malformed one.
 */
public interface DefinitionInput {

  /** Whether a field is present. */
  boolean has(String field);

  /** Returns a string. */
  @Nullable String text(String field);

  /** Returns a boolean; false if the field is absent. */
  boolean flag(String field);

  /** Returns a 32-bit integer. */
  @Nullable Integer int32(String field);

  /** Returns a floating-point number. */
  @Nullable Double fraction(String field);

  /** Returns a metric's count in minor units. */
  @Nullable Long amount(String field, int scale);

  /** Returns a list of names; empty if the field is absent. */
  List<String> list(String field);

  /** Returns the error for a field, which names it as the user wrote it. */
  RuntimeException invalid(String field, String problem);

  /** Returns a duration in milliseconds. */
  default @Nullable Long millis(String field) {
    String text = text(field);
    try {
      return text == null ? null : DurationText.parse(text).toMillis();
    } catch (IllegalArgumentException malformed) {
      throw invalid(field, String.valueOf(malformed.getMessage()));
    }
  }
}
