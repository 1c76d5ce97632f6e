package org.tallyring.kafka;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * What a group commits for a partition. Besides the offset, it says from where to read again after
 * a snapshot has replaced the counts.
 *
 * @param next the offset of the next record
 * @param leaderEpoch that of the record before it, by which Kafka detects a truncated log
 * @param first the offset at which the group started
 * @param countsId {@link org.tallyring.client.SourceRecorder#countsId}, or {@link #UNKNOWN}
 * @param topicId null if the commit does not name its topic
 */
record Checkpoint(
    long next, Optional<Integer> leaderEpoch, long first, long countsId, @Nullable String topicId) {

  static final long UNKNOWN = 0;

  private static final Pattern METADATA =
      Pattern.compile("counts=(\\d+) from=(\\d+)(?: topic=(\\S+))?");

  /** Of a partition that is about to be read from an offset. */
  static Checkpoint startingAt(long offset, String topicId) {
    return new Checkpoint(offset, Optional.empty(), offset, UNKNOWN, topicId);
  }

  /**
   * Reads a commit.
   *
   * @param fromBeginning where the group started, if the commit does not say: at the beginning, or
   *     at the committed offset
   */
  static Checkpoint of(OffsetAndMetadata commit, boolean fromBeginning) {
    Matcher metadata = METADATA.matcher(commit.metadata());
    try {
      if (metadata.matches()) {
        return new Checkpoint(
            commit.offset(),
            commit.leaderEpoch(),
            Long.parseLong(metadata.group(2)),
            Long.parseLong(metadata.group(1)),
            metadata.group(3));
      }
    } catch (NumberFormatException tooLarge) {
      // Another program wrote it.
    }
    return new Checkpoint(
        commit.offset(), commit.leaderEpoch(), fromBeginning ? 0 : commit.offset(), UNKNOWN, null);
  }

  OffsetAndMetadata toCommit() {
    return new OffsetAndMetadata(
        next,
        leaderEpoch,
        "counts=" + countsId + " from=" + first + (topicId == null ? "" : " topic=" + topicId));
  }

  Checkpoint at(long offset, Optional<Integer> epoch) {
    return new Checkpoint(offset, epoch, Math.min(first, offset), countsId, topicId);
  }

  Checkpoint ofTopic(String id) {
    return new Checkpoint(next, leaderEpoch, first, countsId, id);
  }

  /** Whether what was read up to here may be missing from some counts. */
  boolean isOfOtherCountsThan(long present) {
    return countsId != present && countsId != UNKNOWN;
  }

  /** Where to continue in some counts: here, or at the first offset if they are others. */
  Checkpoint in(long present) {
    return isOfOtherCountsThan(present)
        ? new Checkpoint(first, Optional.empty(), first, present, topicId)
        : new Checkpoint(next, leaderEpoch, first, present, topicId);
  }
}
