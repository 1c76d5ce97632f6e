package org.tallyring.shardserver.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.Status.Code;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.shardserver.peer.RangeOwners;

/** Tests how a rejected batch maps to row outcomes. */
final class PartResultTest {

  @Test
  void undeliveredRowsAreSkippedUnlessAnEarlierCallMayHaveRecordedThem() {
    Status unavailable = Errors.toProto(RangeOwners.unavailable(3));
    Status conflict =
        Errors.toProto(
            Errors.of(
                Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT, "contradicted"));
    RecordRequest withoutRequestId = RecordRequest.getDefaultInstance();
    RecordRequest withRequestId =
        RecordRequest.newBuilder().setRequestId(ByteString.copyFromUtf8("a request")).build();

    assertThat(PartResult.outcomeOfRejection(unavailable, withoutRequestId))
        .isEqualTo(RowOutcome.ROW_OUTCOME_LEFT_OUT);
    assertThat(PartResult.outcomeOfRejection(unavailable, withRequestId))
        .isEqualTo(RowOutcome.ROW_OUTCOME_IN_DOUBT);
    assertThat(PartResult.outcomeOfRejection(conflict, withRequestId))
        .isEqualTo(RowOutcome.ROW_OUTCOME_REJECTED);
  }
}
