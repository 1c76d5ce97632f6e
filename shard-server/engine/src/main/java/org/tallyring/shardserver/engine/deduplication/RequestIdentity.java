package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.Nullable;

/**
 * Identifies the request that used a request id. A retry has the same identity.
 *
 * @param fingerprint a hash of the request's increments; never 0
 */
public record RequestIdentity(long namespaceUid, long fingerprint) {

  /** The sequences of one request: a range gets at most two batches, one with event times. */
  private static final int BATCHES = 2;

  /** The sequence of a request's first batch in a range. Requests are numbered from 0. */
  public static long firstSequence(long requestNumber) {
    return requestNumber * BATCHES + 1;
  }

  /** The number of the request to which a sequence belongs. */
  public static long requestNumber(long sequence) {
    return (sequence - 1) / BATCHES;
  }

  /**
   * Whether a batch starts a request. A range sees only some requests of a series, so gaps precede
   * it.
   */
  public static boolean startsRequest(long sequence) {
    return (sequence - 1) % BATCHES == 0;
  }

  /** Returns null for a fingerprint of 0, which the batches of a producer session have. */
  public static @Nullable RequestIdentity of(long namespaceUid, long fingerprint) {
    return fingerprint == 0 ? null : new RequestIdentity(namespaceUid, fingerprint);
  }
}
