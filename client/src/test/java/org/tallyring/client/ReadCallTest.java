package org.tallyring.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.internal.GrpcUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which failures of a proxy are retried, with the statuses that gRPC derives from them. */
final class ReadCallTest {

  @ParameterizedTest
  @ValueSource(ints = {200, 202, 408, 429, 500, 501, 502, 503, 504, 507, 520, 522, 524, 530, 599})
  void retriesATransientHttpStatus(int status) {
    assertThat(isTransient(GrpcUtil.httpStatusToGrpcStatus(status))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {301, 302, 400, 401, 403, 404, 413, 431})
  void doesNotRetryAPermanentHttpStatus(int status) {
    assertThat(isTransient(GrpcUtil.httpStatusToGrpcStatus(status))).isFalse();
  }

  @Test
  void retriesACutStreamButNoInternalErrorOfTheServer() {
    assertThat(isTransient(Status.INTERNAL.withDescription("RST_STREAM closed stream"))).isTrue();
    assertThat(isTransient(Status.INTERNAL.withDescription("internal error"))).isFalse();
  }

  private static boolean isTransient(Status status) {
    return ReadCall.isTransient(status.asException());
  }
}
