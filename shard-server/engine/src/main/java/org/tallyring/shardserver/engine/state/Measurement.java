package org.tallyring.shardserver.engine.state;

import org.tallyring.shardserver.engine.counts.StateSize;

/**
 * The additive statistics of a namespace in a range, or of all of them.
 *
 * @param headBytes the heap that the next flush frees
 * @param runHits the number of event ids that were found in flushed runs
 */
public record Measurement(
    StateSize size,
    long headBytes,
    long keys,
    long lateIncrements,
    long beyondRetention,
    long runHits) {

  static final Measurement NONE = new Measurement(StateSize.NONE, 0, 0, 0, 0, 0);

  /** This sum after one of its terms has changed. */
  Measurement replace(Measurement before, Measurement after) {
    return new Measurement(
        size.minus(before.size).plus(after.size),
        headBytes - before.headBytes + after.headBytes,
        keys - before.keys + after.keys,
        lateIncrements - before.lateIncrements + after.lateIncrements,
        beyondRetention - before.beyondRetention + after.beyondRetention,
        runHits - before.runHits + after.runHits);
  }

  Measurement withBytes(long bytes) {
    return new Measurement(new StateSize(bytes, 0), 0, keys, lateIncrements, beyondRetention, 0);
  }
}
