package org.tallyring.shardserver.write;

import com.google.common.collect.ContiguousSet;
import java.util.OptionalLong;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.admission.Sender;

/**
 * One attempt of a unary request.
 *
 * @param fingerprint the one that ranges store; 0 without a request id
 * @param otherFingerprint the one that an attempt with the opposite {@code partial} stores; 0 if
 *     the same
 */
record RecordCall(
    Conversion conversion,
    long fingerprint,
    long otherFingerprint,
    Sender sender,
    RowOutcomes outcomes) {

  static RecordCall of(
      RecordRequest received, NamespaceDefinition namespace, Sender sender, long nowMillis) {
    Conversion conversion =
        RowUnits.convert(
            received,
            namespace,
            ContiguousSet.closedOpen(0, received.getIncrementsCount()),
            OptionalLong.of(nowMillis));
    long ofPartial = 0;
    long ofPlain = 0;
    if (!received.getRequestId().isEmpty()) {
      ofPartial = RequestFingerprint.of(received.getIncrementsList());
      // Ranges store both, so a retry across an upgrade needs them unchanged.
      ofPlain = received.getMajorUnits() ? ofPartial ^ 2 : ofPartial;
    }
    long other = received.getPartial() ? ofPlain : ofPartial;
    return new RecordCall(
        conversion,
        received.getPartial() ? ofPartial : ofPlain,
        ofPlain == ofPartial ? 0 : other,
        sender,
        new RowOutcomes(received, conversion.empty()));
  }

  /** The request in minor units. */
  RecordRequest request() {
    return conversion.request();
  }
}
