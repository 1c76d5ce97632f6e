package org.tallyring.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;

final class ErrorAdviceTest {

  private static ConnectorException denied(String description) {
    return ErrorAdvice.of(
        new HostPort("host", 7070),
        Status.PERMISSION_DENIED.withDescription(description).asRuntimeException());
  }

  @Test
  void aMethodThatASecuredServerLacksIsNotAPermissionError() {
    assertThat(denied("HTTP status code 403\nPOST /x (expected: a route that this server allows)"))
        .hasMessageContaining("does not implement this call");
    assertThat(denied("HTTP status code 403")).hasMessageContaining("PERMISSION_DENIED");
  }
}
