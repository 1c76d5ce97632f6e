package org.tallyring.files;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.console.failure.CliException;

/**
 * A validated increment and its location in the input. The arrays must not be modified.
 *
 * @param file the file name as the user gave it
 * @param line the 1-based line number
 * @param span the row's last line; {@link LineSpan#NONE} if rows are not lines of text
 * @param key valid under the key rules
 * @param user valid under the key rules, or empty for none
 * @param metric the name of an existing metric
 * @param delta in minor units; not 0
 * @param timeMillis the event time in epoch milliseconds; null if the file has none
 * @param eventId null for none
 * @param labels the label values, by name
 */
@SuppressWarnings("ArrayRecordComponent") // Rows are passed on, never compared.
public record Row(
    String file,
    long line,
    LineSpan span,
    byte[] key,
    byte[] user,
    String metric,
    long delta,
    @Nullable Long timeMillis,
    byte @Nullable [] eventId,
    Map<String, String> labels) {

  /**
   * Converts the row for the client library.
   *
   * @param defaultTimeMillis the event time if the row has none; null for the current time
   */
  Increment toIncrement(@Nullable Long defaultTimeMillis) {
    Increment.Builder builder = Increment.builder(metric, key).user(user).delta(delta);
    Long time = timeMillis == null ? defaultTimeMillis : timeMillis;
    if (time != null) {
      builder.eventTimeMillis(time);
    }
    if (eventId != null) {
      builder.eventId(eventId);
    }
    labels.forEach(builder::label);
    return builder.build();
  }

  /**
   * Checks that an import can resume after this row.
   *
   * @throws CliException if rows are not lines of text
   */
  void requirePosition(String source) {
    if (span.equals(LineSpan.NONE)) {
      throw CliException.usage("--source", source, "files with one event per line");
    }
  }

  /** The location as {@code file:line}, for messages. */
  String where() {
    return file + ":" + line;
  }
}
