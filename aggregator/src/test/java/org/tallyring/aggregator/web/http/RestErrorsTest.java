package org.tallyring.aggregator.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Status.Code;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;

/** Tests the HTTP status of errors that share a gRPC code. */
final class RestErrorsTest {

  private static AggregatedHttpResponse responseFor(ErrorReason reason) {
    return new RestErrors()
        .onServiceException(
            ServiceRequestContext.of(HttpRequest.of(HttpMethod.POST, "/events")),
            Errors.of(Code.RESOURCE_EXHAUSTED, reason, "planted"))
        .aggregate()
        .join();
  }

  @Test
  void returns429OnlyForTransientErrors() {
    assertThat(responseFor(ErrorReason.ERROR_REASON_OVERLOADED).status())
        .isEqualTo(HttpStatus.TOO_MANY_REQUESTS);
    assertThat(responseFor(ErrorReason.ERROR_REASON_TOO_MANY_KEYS).status())
        .isEqualTo(HttpStatus.INSUFFICIENT_STORAGE);
    assertThat(responseFor(ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE).status())
        .isEqualTo(HttpStatus.REQUEST_ENTITY_TOO_LARGE);
  }
}
