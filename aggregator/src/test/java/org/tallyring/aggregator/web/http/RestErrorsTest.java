package org.tallyring.aggregator.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** Tests the HTTP status of errors that share a gRPC code. */
final class RestErrorsTest {

  private static RestResponse responseFor(ErrorReason reason) {
    return RestErrors.of(Errors.of(Code.RESOURCE_EXHAUSTED, reason, "planted"));
  }

  @Test
  void returns429OnlyForTransientErrors() {
    assertThat(responseFor(ErrorReason.ERROR_REASON_OVERLOADED).status()).isEqualTo(429);
    assertThat(responseFor(ErrorReason.ERROR_REASON_TOO_MANY_KEYS).status()).isEqualTo(507);
    assertThat(responseFor(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE).status()).isEqualTo(413);
  }
}
