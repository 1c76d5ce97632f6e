package org.tallyring.shardserver.engine.deduplication;

import org.jspecify.annotations.Nullable;

/**
 * Identifies the request that used a request id. A retry has the same identity.
 *
 * @param fingerprint a hash of the request's increments; never 0
 */
public record RequestIdentity(long namespaceUid, long fingerprint) {

  /** Returns null for a fingerprint of 0, which the batches of a producer session have. */
  public static @Nullable RequestIdentity of(long namespaceUid, long fingerprint) {
    return fingerprint == 0 ? null : new RequestIdentity(namespaceUid, fingerprint);
  }
}
