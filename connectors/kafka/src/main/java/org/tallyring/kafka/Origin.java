package org.tallyring.kafka;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Where a group began to count a partition, and into which counts. Kafka keeps it beside the
 * group's offset, so that any reader knows from where to begin again when a snapshot has replaced
 * the counts.
 *
 * @param countsId {@link org.tallyring.client.SourceRecorder#countsId}; {@link #UNKNOWN} if an
 *     earlier release has read so far
 * @param offset the first offset
 */
record Origin(long countsId, long offset) {

  static final long UNKNOWN = 0;

  private static final Pattern FORM = Pattern.compile("counts=(\\d+) from=(\\d+)");

  /** What Kafka keeps of it. */
  private String text() {
    return "counts=" + countsId + " from=" + offset;
  }

  /** An offset to commit, with this beside it. */
  OffsetAndMetadata beside(long next) {
    return new OffsetAndMetadata(next, text());
  }

  /** What was committed beside an offset. */
  static Optional<Origin> of(@Nullable OffsetAndMetadata committed) {
    Matcher form = FORM.matcher(committed == null ? "" : committed.metadata());
    try {
      return form.matches()
          ? Optional.of(new Origin(Long.parseLong(form.group(1)), Long.parseLong(form.group(2))))
          : Optional.empty();
    } catch (NumberFormatException tooLarge) {
      return Optional.empty();
    }
  }

  /** The same place in other counts. */
  Origin in(long otherCountsId) {
    return new Origin(otherCountsId, offset);
  }
}
