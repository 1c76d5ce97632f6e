package org.tallyring.aggregator.web.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.tallyring.aggregator.web.http.Json;
import org.tallyring.aggregator.web.http.Reply;
import org.tallyring.aggregator.web.http.RestResponse;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordResponse;
import org.tallyring.proto.v1.RowFailure;
import org.tallyring.proto.v1.RowOutcome;

final class RecordedEventsTest {

  private static final SentEvents SENT =
      EventsDocument.read(
          new EventsBody(Collections.nCopies(10, Json.object()), false), null, null);

  @Test
  void anErrorHasOutcomeCountsAndListsUncountedEvents() {
    StatusRuntimeException conflict =
        Errors.of(
            Status.Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT, "contradicted");
    RecordResponse result =
        RecordResponse.newBuilder()
            .setApplied(1)
            .setDuplicate(1)
            .setRejected(1)
            .setLeftOut(1)
            .addOutcomes(RowOutcome.ROW_OUTCOME_APPLIED)
            .addOutcomes(RowOutcome.ROW_OUTCOME_REJECTED)
            .addOutcomes(RowOutcome.ROW_OUTCOME_DUPLICATE)
            .addOutcomes(RowOutcome.ROW_OUTCOME_LEFT_OUT)
            .addReasons(ErrorReason.ERROR_REASON_UNSPECIFIED)
            .addReasons(ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT)
            .addReasons(ErrorReason.ERROR_REASON_UNSPECIFIED)
            .addReasons(ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT)
            .addFailures(RowFailure.newBuilder().setRow(1).setMessage("its own"))
            .setError(Errors.toProto(conflict))
            .build();

    RestResponse response = new RecordedEvents(new Reply(false), SENT, false, false).of(result);

    assertThat(response.status()).isEqualTo(409);
    assertThat(new String(response.body(), StandardCharsets.UTF_8))
        .isEqualTo(
            "{\"code\":\"ALREADY_EXISTS\",\"reason\":\"EVENT_ID_CONFLICT\","
                + "\"message\":\"contradicted\",\"applied\":1,\"duplicate\":1,\"rejected\":1,"
                + "\"left_out\":1,\"in_doubt\":0,\"rows\":["
                + "{\"index\":1,\"outcome\":\"rejected\",\"reason\":\"EVENT_ID_CONFLICT\","
                + "\"message\":\"its own\"},"
                + "{\"index\":3,\"outcome\":\"left_out\",\"reason\":\"EVENT_ID_CONFLICT\"}]}");
  }

  @Test
  void aRejectionBeforeForwardingReportsZeroApplied() {
    StatusRuntimeException rejection =
        Errors.invalid(ErrorReason.ERROR_REASON_BAD_DELTA, "delta", "delta: 0");

    RestResponse response = RecordedEvents.nothing(rejection);

    assertThat(response.status()).isEqualTo(400);
    assertThat(new String(response.body(), StandardCharsets.UTF_8))
        .endsWith("\"message\":\"delta: 0\",\"applied\":0,\"duplicate\":0}");
  }

  @Test
  void preservesTheRetryAfterHeader() {
    StatusRuntimeException overloaded =
        Errors.retryable(
            Status.Code.RESOURCE_EXHAUSTED,
            ErrorReason.ERROR_REASON_OVERLOADED,
            "full",
            Duration.ofSeconds(3));

    RestResponse response =
        new RecordedEvents(new Reply(false), SENT, false, false)
            .of(RecordResponse.newBuilder().setError(Errors.toProto(overloaded)).build());

    assertThat(response.status()).isEqualTo(429);
    assertThat(response.headers().get("retry-after")).containsExactly("3");
  }
}
