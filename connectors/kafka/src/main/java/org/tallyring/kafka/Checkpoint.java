package org.tallyring.kafka;

import com.google.common.base.Splitter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A partition's committed offset, with the metadata needed to reread after a snapshot has replaced
 * the counts.
 *
 * @param next the offset of the next record
 * @param leaderEpoch the leader epoch of the previous record, by which Kafka detects log truncation
 * @param first the offset at which the group started
 * @param countsId {@link org.tallyring.client.SourceRecorder#countsId}, or {@link #UNKNOWN}
 * @param topicId null if the commit does not name its topic
 * @param reported an offset that the cluster has reported reaching, at most {@code next}; 0 if
 *     none. A commit stores it as leading zeros of {@code from}: n zeros mean less than 2^(n-1)
 *     before {@code next}
 * @param state that of {@link RecordReading}; mutable, and shared by a partition's checkpoints
 */
record Checkpoint(
    long next,
    Optional<Integer> leaderEpoch,
    long first,
    long countsId,
    @Nullable String topicId,
    long reported,
    Map<String, String> state) {

  static final long UNKNOWN = 0;

  private static final Pattern METADATA =
      Pattern.compile("counts=(-?\\d+) from=(0{0,64})(\\d+)(?: topic=(\\S+))?((?: \\w+:\\w*)*)");

  /** Brokers accept 4,096 bytes of metadata by default. */
  private static final int MAX_STATE_ENTRIES = 100;

  Checkpoint(
      long next,
      Optional<Integer> leaderEpoch,
      long first,
      long countsId,
      @Nullable String topicId) {
    this(next, leaderEpoch, first, countsId, topicId, 0, new LinkedHashMap<>());
  }

  static Checkpoint startingAt(long offset, String topicId) {
    return new Checkpoint(offset, Optional.empty(), offset, UNKNOWN, topicId);
  }

  /**
   * Parses a commit.
   *
   * @param fromBeginning for a commit without metadata, whether the group started at offset 0
   *     rather than at the committed offset
   */
  static Checkpoint of(OffsetAndMetadata commit, boolean fromBeginning) {
    Matcher metadata = METADATA.matcher(commit.metadata());
    try {
      if (metadata.matches()) {
        // An offset reset may retain the metadata, but has no leader epoch.
        int zeros = commit.leaderEpoch().isPresent() ? metadata.group(2).length() : 0;
        return new Checkpoint(
            commit.offset(),
            commit.leaderEpoch(),
            Long.parseLong(metadata.group(3)),
            Long.parseLong(metadata.group(1)),
            metadata.group(4),
            zeros == 0 ? 0 : Math.max(1, commit.offset() + 1 - (1L << (zeros - 1))),
            new LinkedHashMap<>(
                Splitter.on(' ')
                    .omitEmptyStrings()
                    .withKeyValueSeparator(':')
                    .split(metadata.group(5))));
      }
    } catch (IllegalArgumentException malformed) {
      // Another application wrote this metadata.
    }
    return new Checkpoint(
        commit.offset(), commit.leaderEpoch(), fromBeginning ? 0 : commit.offset(), UNKNOWN, null);
  }

  OffsetAndMetadata toCommit() {
    return new OffsetAndMetadata(
        next,
        leaderEpoch,
        "counts="
            + countsId
            + " from="
            + "0"
                .repeat(
                    reported == 0 ? 0 : Long.SIZE + 1 - Long.numberOfLeadingZeros(next - reported))
            + first
            + (topicId == null ? "" : " topic=" + topicId)
            + state.entrySet().stream()
                .limit(MAX_STATE_ENTRIES)
                .map(entry -> " " + entry.getKey() + ":" + entry.getValue())
                .collect(Collectors.joining()));
  }

  Checkpoint at(long offset, Optional<Integer> epoch) {
    return new Checkpoint(
        offset,
        epoch,
        Math.min(first, offset),
        countsId,
        topicId,
        Math.min(reported, offset),
        state);
  }

  Checkpoint withReported(long offset) {
    return new Checkpoint(
        next, leaderEpoch, first, countsId, topicId, Math.min(next, offset), state);
  }

  Checkpoint withTopicId(String id) {
    return new Checkpoint(next, leaderEpoch, first, countsId, id, reported, state);
  }

  /**
   * Whether the counts were replaced since this checkpoint, so that records before it may be
   * missing from them.
   */
  boolean isInvalidatedBy(long currentCountsId) {
    return countsId != currentCountsId && countsId != UNKNOWN;
  }

  /** Adopts the current counts id, and rewinds to {@link #first} if the counts were replaced. */
  Checkpoint forCounts(long currentCountsId) {
    return isInvalidatedBy(currentCountsId)
        ? new Checkpoint(first, Optional.empty(), first, currentCountsId, topicId, 0, state)
        : new Checkpoint(next, leaderEpoch, first, currentCountsId, topicId, reported, state);
  }
}
