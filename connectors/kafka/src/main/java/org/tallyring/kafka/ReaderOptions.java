package org.tallyring.kafka;

import org.jspecify.annotations.Nullable;

/**
 * What a {@link TopicReader} cannot tell from its {@link RecordReading}.
 *
 * @param assignedTimes whether event times are the timestamps of Kafka's records. A producer's
 *     retry has another timestamp, so the time is then not compared when an event id repeats
 * @param formerGroup the group that the reader used to be in. A new group takes over its offsets if
 *     the namespace has counted the metric from the topic. Null for none
 * @param metric the metric of all records; null if they have several
 */
public record ReaderOptions(
    boolean assignedTimes, @Nullable String formerGroup, @Nullable String metric) {

  /** Records have their own event times, and the reader was never in another group. */
  public static final ReaderOptions DEFAULT = new ReaderOptions(false, null, null);
}
