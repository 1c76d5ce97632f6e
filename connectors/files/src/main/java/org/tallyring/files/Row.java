package org.tallyring.files;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.Increment;
import org.tallyring.console.failure.CliException;

/**
 * An increment and where it was read.
 *
 * @param file the file's name as it was given
 * @param line the line's number, from 1
 * @param span its last line; none where rows are not lines of text
 * @param key valid by the rule for keys; not to be changed
 * @param user who did it, valid by the same rule, or empty for nobody; not to be changed
 * @param metric the name of an existing metric
 * @param delta how much to add, in minor units; not 0
 * @param timeMillis when it happened, in milliseconds since 1970-01-01T00:00:00Z; null if the file
 *     does not say
 * @param eventId which event it is; null for none; not to be changed
 * @param labels what it can be broken down by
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
   * The same for the client.
   *
   * @param defaultTimeMillis when it happened, if it does not say so; null for now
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

  /** Where it was read, for messages. */
  String where() {
    return file + ":" + line;
  }
}
