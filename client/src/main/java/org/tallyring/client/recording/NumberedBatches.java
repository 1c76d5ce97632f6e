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
 * The batches of a range that have no definite result yet, in their order, and the numbers under
 * which they are sent. Confined to the loop.
 *
 * <p>There are two queues: {@code unsent} has those without a number, {@code sent} those with one.
 * A number is given at the moment of sending, from 1 and without gaps within a session of the
 * lane's own. The range applies number n+1 only after n and answers a number it has applied with
 * "duplicate". Everything follows from one rule:
 *
 * <blockquote>
 *
 * A number that may have reached the range means the same increments for ever.
 *
 * </blockquote>
 *
 * <p>If it could come to mean others, an old attempt that is still somewhere on its way could be
 * applied under it, and the others would then be answered with "duplicate" and be lost. Such an old
 * attempt exists for as long as an attempt ended without a definite answer: its stream broke, or
 * the answer was "in doubt". The batch is then {@code doubtful}, and for it there is only to send
 * the same again. A batch whose attempts were all refused, on the other hand, has a number that
 * means nothing to anybody; it goes back to {@code unsent}, its number to the next batch that is
 * sent.
 *
 * <p>So a batch that is dropped for good (its metric does not exist) leaves no hole: it and all
 * that follow it were refused, since the range saw a gap, and the numbering goes on where the range
 * stands. Only if one of them is doubtful a new session begins. In the old one the number of the
 * dropped batch stays missing, which bars every old attempt behind it. An old attempt of the batch
 * itself gets the same rejection, because the retry asked for a final one.
 */
final class NumberedBatches {

  private static final int SESSION_BYTES = 16;

  private final Deque<Batch> unsent = new ArrayDeque<>();
  private final List<Batch> sent = new ArrayList<>(RecordingSettings.BATCHES_IN_FLIGHT);
  private final List<Batch> sentForOthers = Collections.unmodifiableList(sent);

  private final RandomGenerator random;
  private final Consumer<Batch> release;

  private ByteString session;
  private long nextSequence = 1;

  /** How many of {@code sent}, from the first on, have been sent since the last {@link #rewind}. */
  private int resent;

  /**
   * None.
   *
   * @param random what names of sessions are made of
   * @param release told of batches that are over and for which nobody waits any more
   */
  NumberedBatches(RandomGenerator random, Consumer<Batch> release) {
    this.random = random;
    this.release = release;
    session = newSession();
  }

  /** The session that the numbers belong to. */
  ByteString session() {
    return session;
  }

  /** Adds a batch behind all others. */
  void add(Batch batch) {
    unsent.add(batch);
  }

  /** Whether there are none. */
  boolean isEmpty() {
    return sent.isEmpty() && unsent.isEmpty();
  }

  /** Whether some have no number. */
  boolean hasUnsent() {
    return !unsent.isEmpty();
  }

  /** Those without a number; the caller may remove what fails. */
  Deque<Batch> unsent() {
    return unsent;
  }

  /** Those with a number, in its order. */
  List<Batch> sent() {
    return sentForOthers;
  }

  /** The first with a number; null if none has one. */
  @Nullable Batch head() {
    return sent.isEmpty() ? null : sent.get(0);
  }

  /** How many have been sent and not been answered. */
  int pending() {
    int count = 0;
    for (Batch batch : sent) {
      if (batch.pendingOn != null) {
        count++;
      }
    }
    return count;
  }

  /** Whether any has been sent since the last {@link #rewind}. */
  boolean isUnderWay() {
    return resent > 0;
  }

  /** Whether one may be sent now: again, or for the first time if not too many are on their way. */
  boolean hasNext() {
    return resent < sent.size()
        || (!unsent.isEmpty() && sent.size() < RecordingSettings.BATCHES_IN_FLIGHT);
  }

  /** The next one to send, which has a number. */
  Batch next(long now) {
    if (resent == sent.size()) {
      Batch first = unsent.remove();
      first.sequence = nextSequence++;
      first.firstSentAt = now;
      sent.add(first);
    }
    return sent.get(resent++);
  }

  /** The one with a number of a session; null if it is settled, or was of another session. */
  @Nullable Batch find(ByteString ofSession, long sequence) {
    if (!ofSession.equals(session)) {
      return null;
    }
    for (Batch batch : sent) {
      if (batch.sequence == sequence) {
        return batch;
      }
    }
    return null;
  }

  /** Takes out one with a number, which stays as it is for the others. */
  void remove(Batch batch) {
    int index = sent.indexOf(batch);
    sent.remove(index);
    if (index < resent) {
      resent--;
    }
  }

  /** Begins to send again from the first one that has no answer. */
  void rewind() {
    for (int last = sent.size() - 1; last >= 0 && !sent.get(last).doubtful; last--) {
      // What it was sent under means nothing to anybody.
      Batch batch = sent.remove(last);
      nextSequence = batch.sequence;
      batch.forgetAttempts();
      if (batch.givenUp) {
        release.accept(batch);
      } else {
        unsent.addFirst(batch);
      }
    }
    resent = 0;
  }

  /**
   * Frees the number of the first batch, which the range refused for good in this form, and those
   * of the batches behind it, which it refused because of that.
   *
   * @param refused the first batch; it may have been removed
   */
  void renumberFrom(Batch refused) {
    if (refused.doubtful || sent.stream().anyMatch(batch -> batch.doubtful)) {
      beginSession();
    } else {
      rewind();
      nextSequence = refused.sequence;
    }
  }

  /**
   * Begins a new session, in which all are sent for the first time.
   *
   * @param isLost which of those with a number cannot be sent in another session
   * @return these, which are here no more
   */
  List<Batch> abandonSession(Predicate<Batch> isLost) {
    List<Batch> lost = sent.stream().filter(isLost).toList();
    sent.removeAll(lost);
    beginSession();
    return lost;
  }

  private void beginSession() {
    sent.forEach(Batch::forgetAttempts);
    rewind();
    session = newSession();
    nextSequence = 1;
  }

  /** Takes out all. */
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
