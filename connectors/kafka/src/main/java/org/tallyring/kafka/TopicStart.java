package org.tallyring.kafka;

import java.time.Instant;
import java.util.Optional;

/**
 * Where a new group begins. Partitions that are added later are read from their beginning.
 *
 * @param resetPolicy Kafka's word for it
 * @param time records of this time and later; empty for a place that does not depend on times
 */
public record TopicStart(String resetPolicy, Optional<Instant> time) {

  /** With the first record that is kept. */
  public static final TopicStart BEGINNING = new TopicStart("earliest", Optional.empty());

  /** With the next record that is written. */
  public static final TopicStart END = new TopicStart("latest", Optional.empty());

  /** With the first record of a time, or the next one if there is none. */
  public static TopicStart at(Instant time) {
    return new TopicStart("latest", Optional.of(time));
  }
}
