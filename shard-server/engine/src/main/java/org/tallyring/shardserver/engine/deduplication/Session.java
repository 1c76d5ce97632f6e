package org.tallyring.shardserver.engine.deduplication;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RequestAmendment;

/**
 * The state of a producer session or a request id after its last batch.
 *
 * @param namespaceUid that of the last batch; 0 for a producer session before storage format 5
 * @param fingerprint that of the request; 0 for a producer session
 * @param results those of its recent batches, as {@link RetainedResults} packs them
 */
public record Session(
    ByteString id,
    long namespaceUid,
    long sequence,
    long appliedAtMillis,
    long fingerprint,
    ByteString results) {

  boolean isRequest() {
    return fingerprint != 0;
  }

  /** Returns null if the amendment drops it. */
  @Nullable Session amended(RequestAmendment amendment) {
    if (appliedAtMillis < amendment.getDroppedBeforeMillis()) {
      return null;
    }
    long latest =
        appliedAtMillis < amendment.getExpiredBeforeMillis()
            ? amendment.getLatestExpiredMillis()
            : amendment.getLatestMillis();
    return appliedAtMillis <= latest
        ? this
        : new Session(id, namespaceUid, sequence, latest, fingerprint, results);
  }

  public Session withResults(ByteString packed) {
    return new Session(id, namespaceUid, sequence, appliedAtMillis, fingerprint, packed);
  }
}
