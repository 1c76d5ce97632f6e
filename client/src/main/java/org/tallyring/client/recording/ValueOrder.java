package org.tallyring.client.recording;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Limits the ages of one range's batches, so that a value without an event time never counts before
 * an earlier one. Confined to the loop.
 *
 * <p>A batch counts at its acceptance time minus its age, which is late by its time in transit. A
 * batch that waited in the socket of a paused shard would therefore replace the values of later
 * batches that waited in the client.
 */
final class ValueOrder {

  /** No acknowledged value counts later than this, by the loop's clock. */
  private long countedUntil;

  ValueOrder(long now) {
    countedUntil = now - TimeUnit.MILLISECONDS.toNanos(Integer.MAX_VALUE);
  }

  /**
   * Returns the age for an attempt of a batch.
   *
   * @param sent the unacknowledged batches in order, including this one
   */
  long ageMillis(Batch batch, List<Batch> sent, long now) {
    long age = batch.ageMillis(now);
    if (batch.columns.hasUntimedValues()) {
      age = Math.min(age, TimeUnit.NANOSECONDS.toMillis(now - countedUntil));
      // The range accepts batches in order, so an equal age suffices.
      for (Batch earlier : sent.subList(0, sent.indexOf(batch))) {
        if (earlier.columns.hasUntimedValues()) {
          age = Math.min(age, earlier.lowestAgeMillis);
        }
      }
      batch.lowestAgeMillis = batch.inDoubt ? Math.min(age, batch.lowestAgeMillis) : age;
      batch.latestAgeMillis = age;
    }
    return age;
  }

  /** Notes that a batch has counted, by its latest attempt or by an unknown one. */
  void acknowledged(Batch batch, boolean byLatestAttempt, long now) {
    long until =
        now
            - TimeUnit.MILLISECONDS.toNanos(
                byLatestAttempt ? batch.latestAgeMillis : batch.lowestAgeMillis);
    if (batch.columns.hasUntimedValues() && until - countedUntil > 0) {
      countedUntil = until;
    }
  }
}
