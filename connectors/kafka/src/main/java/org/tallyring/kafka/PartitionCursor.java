package org.tallyring.kafka;

import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the read and counted offsets of an assigned partition.
 *
 * <p>A partition is one part of the source, named by its number. A truncated log reuses offsets, so
 * the records written after a truncation are another part, {@code NUMBER+EPOCH}, named by the
 * leader epoch of the first of them. Every reader finds that part among those that the cluster
 * knows.
 *
 * <p>Kafka detects a truncation only from a position after it. So one goes unnoticed if the reader
 * stops or loses the partition while its last commit is before that point. While the brokers
 * respond, that commit is at most 2 s behind the reader.
 */
final class PartitionCursor {

  private static final int NO_EPOCH = -1;

  private final int partition;

  /** All records before this checkpoint are counted. */
  private Checkpoint settled;

  /**
   * The end of the last record that yielded an increment. Commits stop here, so that a reader with
   * a corrected mapping reads the records that this one has rejected since.
   */
  private Checkpoint recorded;

  private Checkpoint read;
  private boolean uncommitted;

  /** The offset after the highest one ever read. A restore does not rewind it. */
  private long highestRead;

  /** After a truncation, the last epoch of the old log, until a record of the new one is read. */
  private @Nullable Integer truncatedAfterEpoch;

  /** The first epoch after the last truncation that this reader detected. */
  private int truncationEpoch = NO_EPOCH;

  private int epochOfPart = NO_EPOCH;
  private @Nullable String part;

  PartitionCursor(int partition, Checkpoint start) {
    this.partition = partition;
    settled = start;
    recorded = start;
    read = start;
    highestRead = start.next();
  }

  Checkpoint position() {
    return read;
  }

  Checkpoint settled() {
    return settled;
  }

  void advance(long offset, Optional<Integer> leaderEpoch, boolean isRecorded) {
    read = read.at(offset + 1, leaderEpoch);
    highestRead = Math.max(highestRead, offset + 1);
    if (isRecorded) {
      recorded = read;
      uncommitted = true;
    }
  }

  /**
   * The part that a record belongs to.
   *
   * @param known queries the parts that the cluster has; called only when the epoch changes
   */
  String partOf(Optional<Integer> leaderEpoch, Supplier<Collection<String>> known) {
    int epoch = leaderEpoch.orElse(0);
    if (truncatedAfterEpoch != null && epoch > truncatedAfterEpoch) {
      truncatedAfterEpoch = null;
      truncationEpoch = epoch;
      part = null;
    }
    if (part == null || epoch != epochOfPart) {
      String prefix = partition + "+";
      int first = truncationEpoch <= epoch ? truncationEpoch : NO_EPOCH;
      for (String name : known.get()) {
        int firstOfPart =
            name.startsWith(prefix) ? Integer.parseInt(name.substring(prefix.length())) : NO_EPOCH;
        if (firstOfPart <= epoch) {
          first = Math.max(first, firstOfPart);
        }
      }
      part = first == NO_EPOCH ? Integer.toString(partition) : prefix + first;
      epochOfPart = epoch;
    }
    return part;
  }

  /** Rewinds to the offset at which the truncated log diverges from the records that were read. */
  void truncateTo(long offset) {
    truncatedAfterEpoch = read.leaderEpoch().orElse(NO_EPOCH);
    read = read.at(offset, Optional.empty());
    highestRead = offset;
  }

  /**
   * Continues at the first offset that Kafka retains.
   *
   * @return how many of the deleted offsets were never read
   */
  long skipTo(long offset) {
    long unread = Math.max(0, offset - highestRead);
    read = read.at(offset, Optional.empty());
    recorded = read;
    highestRead = Math.max(highestRead, offset);
    uncommitted = true;
    return unread;
  }

  /**
   * Adopts the current counts id. Returns whether the partition must be reread, because the counts
   * were replaced.
   */
  boolean adoptCountsId(long countsId) {
    boolean mustReread = read.isInvalidatedBy(countsId);
    if (read.countsId() != countsId) {
      read = read.forCounts(countsId);
      recorded = recorded.forCounts(countsId);
      settled = settled.forCounts(countsId);
      uncommitted = true;
    }
    return mustReread;
  }

  /** Moves the group's start back to an offset. Returns false if it is not after that offset. */
  boolean startAtOrBefore(long offset) {
    if (settled.first() <= offset) {
      return false;
    }
    settled = settled.at(offset, Optional.empty());
    rewind();
    uncommitted = true;
    return true;
  }

  /** Makes {@link #rewind} return to the group's start, because counted records were lost. */
  void invalidate() {
    settled = settled.at(settled.first(), Optional.empty()).withReported(0);
    uncommitted = true;
  }

  /** Stores {@link Checkpoint#reported} for the next commit. */
  void setReported(long offset) {
    read = read.withReported(offset);
    recorded = recorded.withReported(offset);
  }

  /** Rewinds to the last checkpoint that is known to be counted. */
  void rewind() {
    read = settled;
    recorded = settled;
  }

  /**
   * Returns the cursor for a partition that was assigned to this reader again. A commit that has
   * failed would hide a truncation, which Kafka detects only from a position after it.
   */
  PartitionCursor resume(Checkpoint committed) {
    if (settled.next() <= committed.next()
        || !Objects.equals(settled.topicId(), committed.topicId())
        || committed.isInvalidatedBy(settled.countsId())) {
      return new PartitionCursor(partition, committed);
    }
    rewind();
    return this;
  }

  /** Marks everything recorded as counted. Returns what to commit, or null if nothing is new. */
  @Nullable Checkpoint settle() {
    // Until the cluster knows the new part, the old commit lets the next reader detect the
    // truncation.
    if (truncatedAfterEpoch != null) {
      return null;
    }
    settled = recorded;
    return uncommitted ? settled : null;
  }

  boolean isUncommitted() {
    return uncommitted;
  }

  void committed() {
    uncommitted = false;
  }
}
