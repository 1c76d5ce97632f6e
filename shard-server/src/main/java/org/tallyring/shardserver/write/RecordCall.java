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
 * @param otherFingerprint the one that another attempt may have stored; 0 if the same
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
    long current = 0;
    long legacy = 0;
    if (!received.getRequestId().isEmpty()) {
      long asReceived = RequestFingerprint.of(received.getIncrementsList());
      // 100 major units must differ from another request's conversion to 100 minor units.
      current = received.getMajorUnits() ? asReceived ^ 2 : asReceived;
      // An attempt from before format 6 identified a plain request by its conversion.
      legacy =
          received.getPartial() || conversion.request().equals(received)
              ? asReceived
              : RequestFingerprint.of(conversion.request().getIncrementsList());
    }
    boolean storesCurrent = !received.getPartial();
    long other = storesCurrent ? legacy : current;
    return new RecordCall(
        conversion,
        storesCurrent ? current : legacy,
        current == legacy ? 0 : other,
        sender,
        new RowOutcomes(received, conversion.empty()));
  }

  /** The request in minor units. */
  RecordRequest request() {
    return conversion.request();
  }
}
