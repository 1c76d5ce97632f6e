package org.tallyring.load;

import org.tallyring.client.TallyringException;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/**
 * Short names for failures: the API's error reason without its prefix, or else the gRPC status
 * code.
 */
final class FailureReasons {

  private static final int PREFIX = "ERROR_REASON_".length();

  private FailureReasons() {}

  static String of(TallyringException failure) {
    return failure.reason().name().substring(PREFIX);
  }

  static String of(Throwable failure) {
    ErrorReason reason = Errors.reasonOf(failure);
    return reason == ErrorReason.ERROR_REASON_UNSPECIFIED
        ? io.grpc.Status.fromThrowable(failure).getCode().name()
        : reason.name().substring(PREFIX);
  }
}
