package org.tallyring.query.text;

import java.time.DateTimeException;
import java.time.Duration;
import java.util.regex.Pattern;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.topology.window.TimeSelection;

/** Parses span lengths: {@code 1500ms}, {@code 90s}, {@code 24h}, {@code 7d}, {@code PT24H}. */
public final class SpanText {

  private static final Pattern NUMBER_AND_UNIT = Pattern.compile("(\\d{1,11})(ms|[smhd])");

  private SpanText() {}

  /**
   * Parses a span length.
   *
   * @param name the parameter name, for the error message
   * @throws io.grpc.StatusRuntimeException BAD_WINDOW if the text is malformed or not a valid span
   *     length
   */
  public static Duration parse(String name, String text) {
    Duration length = length(text);
    if (!TimeSelection.isSpan(length)) {
      throw Errors.invalid(
          ErrorReason.ERROR_REASON_BAD_WINDOW,
          name,
          text,
          TimeSelection.SPAN_RULE + ", as 1500ms, 90s, 60m, 24h, 7d or PT24H");
    }
    return length;
  }

  /** Returns zero, which is not a valid span length, for malformed text. */
  static Duration length(String text) {
    if (NUMBER_AND_UNIT.matcher(text).matches()) {
      return DurationText.parse(text);
    }
    try {
      return Duration.parse(text);
    } catch (DateTimeException notALength) {
      return Duration.ZERO;
    }
  }
}
