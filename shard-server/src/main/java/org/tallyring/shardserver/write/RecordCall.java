package org.tallyring.shardserver.write;

import com.google.common.collect.ContiguousSet;
import java.util.OptionalLong;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.shardserver.admission.Sender;

/**
 * One attempt of a unary request.
 *
 * <p>A range stores a fingerprint with each request id, to distinguish a retry from a reused id.
 * Stored fingerprints outlive a release, so their values must not change. They are the {@link
 * RequestFingerprint}, except that a request in major units without {@code partial} has one bit
 * flipped. A retry may toggle {@code partial}, so the range accepts both values.
 *
 * @param fingerprint the value that this attempt stores; 0 without a request id
 * @param otherFingerprint the value that an attempt with the opposite {@code partial} stores; 0 if
 *     it is the same
 */
record RecordCall(
    Conversion conversion,
    long fingerprint,
    long otherFingerprint,
    Sender sender,
    RowOutcomes outcomes) {

  private static final long MAJOR_UNITS_BIT = 2;

  static RecordCall of(
      RecordRequest received, NamespaceDefinition namespace, Sender sender, long nowMillis) {
    Conversion conversion =
        RowUnits.convert(
            received,
            namespace,
            ContiguousSet.closedOpen(0, received.getIncrementsCount()),
            OptionalLong.of(nowMillis));
    long withPartial = 0;
    long withoutPartial = 0;
    if (!received.getRequestId().isEmpty()) {
      withPartial = RequestFingerprint.of(received.getIncrementsList());

      withoutPartial = received.getMajorUnits() ? withPartial ^ MAJOR_UNITS_BIT : withPartial;
    }
    long other = received.getPartial() ? withoutPartial : withPartial;
    return new RecordCall(
        conversion,
        received.getPartial() ? withPartial : withoutPartial,
        withoutPartial == withPartial ? 0 : other,
        sender,
        new RowOutcomes(received, conversion.empty()));
  }

  /** The request in minor units. */
  RecordRequest request() {
    return conversion.request();
  }
}
