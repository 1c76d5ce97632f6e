package org.tallyring.client.recording;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Queues the unsettled batches of a range and assigns their sequence numbers. Confined to the loop.
 *
 * <p>{@code unsent} holds the batches without a number, and {@code sent} those with one. Numbers
 * are assigned on sending, from 1 and without gaps within the lane's producer session. The range
 * applies n+1 only after n, and responds "duplicate" to a number that it has applied. The invariant
 * is:
 *
 * <blockquote>
 * A sequence number that may have reached the range always denotes the same increments.
 * </blockquote>
 *
 * <p>Otherwise a delayed attempt could be applied under the number, and the new increments would be
 * lost as a duplicate. A delayed attempt may exist whenever an attempt ended without a definite
 * response: its stream broke, or the response was "in doubt". The batch is then {@code inDoubt},
 * and can only be resent unchanged. If all attempts of a batch were rejected, its number is unused:
 * the batch returns to {@code unsent}, and the next batch sent takes the number.
 *
 * <p>A permanently rejected batch, for example with an unknown metric, therefore leaves no gap. The
 * range rejected all later batches too, and numbering resumes at the number that it expects. A new
 * session starts only if one of these batches is in doubt. In the old session, the gap blocks
 * delayed attempts of the later batches. A delayed attempt of the rejected batch gets the same
 * rejection, because the retry requested a final one.
 */
final class NumberedBatches {

  private static final int SESSION_BYTES = 16;

  private final Deque<Batch> unsent = new ArrayDeque<>();
  private final List<Batch> sent = new ArrayList<>(RecordingSettings.BATCHES_IN_FLIGHT);
  private final List<Batch> sentView = Collections.unmodifiableList(sent);

  private final RandomGenerator random;
  private final Consumer<Batch> release;

  private ByteString session;
  private long nextSequence = 1;

  /** The length of the prefix of {@code sent} that was sent since the last {@link #rewind}. */
  private int resent;

  /**
   * @param random generates session ids
   * @param release receives timed-out batches when they are dropped
   */
  NumberedBatches(RandomGenerator random, Consumer<Batch> release) {
    this.random = random;
    this.release = release;
    session = newSession();
  }

  /** The id of the current producer session. */
  ByteString session() {
    return session;
  }

  void add(Batch batch) {
    unsent.add(batch);
  }

  boolean isEmpty() {
    return sent.isEmpty() && unsent.isEmpty();
  }

  boolean hasUnsent() {
    return !unsent.isEmpty();
  }

  /** The batches without a sequence number. The caller may remove failed ones. */
  Deque<Batch> unsent() {
    return unsent;
  }

  /** The numbered batches, in sequence order. */
  List<Batch> sent() {
    return sentView;
  }

  /** The first numbered batch; null if there is none. */
  @Nullable Batch head() {
    return sent.isEmpty() ? null : sent.get(0);
  }

  /** The number of batches in flight. */
  int pending() {
    int count = 0;
    for (Batch batch : sent) {
      if (batch.pendingOn != null) {
        count++;
      }
    }
    return count;
  }

  /** Whether any batch in {@code sent} was sent since the last {@link #rewind}. */
  boolean hasSentSinceRewind() {
    return resent > 0;
  }

  /** Whether a batch can be sent now: a retry, or a new batch within the in-flight limit. */
  boolean hasNext() {
    return resent < sent.size()
        || (!unsent.isEmpty() && sent.size() < RecordingSettings.BATCHES_IN_FLIGHT);
  }

  /** Commits the callers of the next batch to it; false if one has just stopped waiting. */
  boolean claimNext() {
    return resent < sent.size() || unsent.element().abandonedRows(/* sending= */ true).isEmpty();
  }

  /** Returns the next batch to send, and numbers it if necessary. */
  Batch next(long now) {
    if (resent == sent.size()) {
      Batch first = unsent.remove();
      first.sequence = nextSequence++;
      first.firstSentAt = now;
      sent.add(first);
    }
    return sent.get(resent++);
  }

  /** Finds a batch by sequence number; null if it is settled or belongs to another session. */
  @Nullable Batch find(ByteString sessionId, long sequence) {
    if (!sessionId.equals(session)) {
      return null;
    }
    for (Batch batch : sent) {
      if (batch.sequence == sequence) {
        return batch;
      }
    }
    return null;
  }

  /** Removes a numbered batch without renumbering the others. */
  void remove(Batch batch) {
    int index = sent.indexOf(batch);
    sent.remove(index);
    if (index < resent) {
      resent--;
    }
  }

  /** Restarts sending from the first unacknowledged batch. */
  void rewind() {
    for (int last = sent.size() - 1; last >= 0 && !sent.get(last).inDoubt; last--) {
      // No attempt can have been applied, so the sequence number can be reused.
      Batch batch = sent.remove(last);
      nextSequence = batch.sequence;
      batch.resetAttempts();
      if (batch.timedOut) {
        release.accept(batch);
      } else {
        unsent.addFirst(batch);
      }
    }
    resent = 0;
  }

  /**
   * Frees the sequence numbers of a permanently rejected first batch, and of the later batches that
   * were rejected as a result.
   *
   * @param rejected the first batch, which may already be removed
   */
  void renumberFrom(Batch rejected) {
    if (rejected.inDoubt || sent.stream().anyMatch(batch -> batch.inDoubt)) {
      beginSession();
    } else {
      rewind();
      nextSequence = rejected.sequence;
    }
  }

  /**
   * Starts a new session, in which the remaining batches count as unsent.
   *
   * @param isLost selects the numbered batches that cannot be resent in another session
   * @return the selected batches, which are removed
   */
  List<Batch> abandonSession(Predicate<Batch> isLost) {
    List<Batch> lost = sent.stream().filter(isLost).toList();
    sent.removeAll(lost);
    beginSession();
    return lost;
  }

  private void beginSession() {
    sent.forEach(Batch::resetAttempts);
    rewind();
    session = newSession();
    nextSequence = 1;
  }

  void clear() {
    sent.clear();
    unsent.clear();
  }

  private ByteString newSession() {
    byte[] bytes = new byte[SESSION_BYTES];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
