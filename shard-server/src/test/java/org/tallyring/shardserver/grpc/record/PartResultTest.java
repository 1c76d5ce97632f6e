package org.tallyring.shardserver.grpc.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.rpc.Status;
import io.grpc.Status.Code;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RowOutcome;
import org.tallyring.shardserver.grpc.peer.RangeOwners;

/** What a refusal of a range says of the rows that it was sent. */
final class PartResultTest {

  @Test
  void whatNoRangeTookIsLeftOutUnlessAnEarlierCallMayHaveRecordedIt() {
    Status unavailable = Errors.toProto(RangeOwners.unavailable(3));
    Status conflict =
        Errors.toProto(
            Errors.of(
                Code.ALREADY_EXISTS, ErrorReason.ERROR_REASON_EVENT_ID_CONFLICT, "contradicted"));
    RecordRequest first = RecordRequest.getDefaultInstance();
    RecordRequest repeatable =
        RecordRequest.newBuilder().setRequestId(ByteString.copyFromUtf8("a request")).build();

    assertThat(PartResult.outcomeOfRefused(unavailable, first))
        .isEqualTo(RowOutcome.ROW_OUTCOME_LEFT_OUT);
    assertThat(PartResult.outcomeOfRefused(unavailable, repeatable))
        .isEqualTo(RowOutcome.ROW_OUTCOME_IN_DOUBT);
    assertThat(PartResult.outcomeOfRefused(conflict, repeatable))
        .isEqualTo(RowOutcome.ROW_OUTCOME_REJECTED);
  }
}
