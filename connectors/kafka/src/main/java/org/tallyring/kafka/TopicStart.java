package org.tallyring.kafka;

import java.time.Instant;
import java.util.Optional;

/**
 * Where a new consumer group starts. Partitions that are added later are read from their beginning.
 *
 * @param resetPolicy {@code earliest} or {@code latest}, as in {@code auto.offset.reset}
 * @param time the earliest record timestamp to read; empty to use only the reset policy
 */
public record TopicStart(String resetPolicy, Optional<Instant> time) {

  /** Starts at the earliest retained record. */
  public static final TopicStart BEGINNING = new TopicStart("earliest", Optional.empty());

  /** Starts at the next record that is produced. */
  public static final TopicStart END = new TopicStart("latest", Optional.empty());

  /** Starts at the first record at or after a time, or at the end of the log if there is none. */
  public static TopicStart at(Instant time) {
    return new TopicStart("latest", Optional.of(time));
  }
}
