package org.tallyring.systemtests.dataset;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One event of a generated data set, before it is formatted.
 *
 * @param time the event time, or null if the file format has none
 * @param type the event type as the file spells it
 */
record GeneratedEvent(@Nullable Instant time, String type, String key, String user) {

  String metric() {
    return type.toLowerCase(Locale.ROOT).replace(' ', '_');
  }

  boolean isValid() {
    return key.getBytes(StandardCharsets.UTF_8).length <= Truth.LONGEST_KEY_BYTES;
  }
}
