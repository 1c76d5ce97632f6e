package org.tallyring.shardserver.grpc.record;

import com.google.common.collect.ContiguousSet;
import io.grpc.Deadline;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordRequest;

/**
 * One attempt of a unary request.
 *
 * @param fingerprint the one that ranges store; 0 without a request id
 * @param otherFingerprint the one that an attempt under another storage format has; 0 if the same
 * @param format6 whether ranges retain the contexts and duplicate rows of a request's batches
 */
record RecordCall(
    Conversion conversion,
    long fingerprint,
    long otherFingerprint,
    boolean format6,
    Deadline deadline,
    RowOutcomes outcomes) {

  static RecordCall of(
      RecordRequest received, NamespaceDefinition namespace, boolean format6, Deadline deadline) {
    Conversion conversion =
        RowUnits.convert(
            received, namespace, ContiguousSet.closedOpen(0, received.getIncrementsCount()));
    long asReceived = 0;
    long asConverted = 0;
    if (!received.getRequestId().isEmpty()) {
      asReceived = RequestFingerprint.of(received.getIncrementsList());
      // Before format 6, a plain request is identified by its conversion, as 0.5.0 expects.
      asConverted =
          received.getPartial() || conversion.request().equals(received)
              ? asReceived
              : RequestFingerprint.of(conversion.request().getIncrementsList());
    }
    long other = format6 ? asConverted : asReceived;
    return new RecordCall(
        conversion,
        format6 ? asReceived : asConverted,
        asReceived == asConverted ? 0 : other,
        format6,
        deadline,
        new RowOutcomes(received, conversion.empty()));
  }

  /** The request in minor units. */
  RecordRequest request() {
    return conversion.request();
  }
}
