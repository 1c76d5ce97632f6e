package org.tallyring.shardserver.write;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.rpc.Status;
import io.grpc.Status.Code;
import io.grpc.protobuf.StatusProto;
import java.io.IOException;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collections;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Increment;
import org.tallyring.proto.v1.RecordRequest;
import org.tallyring.proto.v1.RecordSummary;
import org.tallyring.proto.v1.RowOutcome;

final class RowOutcomesTest {

  @Test
  void twoFullBitmapsAndALongMessageFitTheHeadersOfAProxy() throws IOException {
    RowOutcomes outcomes =
        new RowOutcomes(
            RecordRequest.newBuilder()
                .addAllIncrements(Collections.nCopies(10_000, Increment.getDefaultInstance()))
                .build(),
            Set.of());
    Status cause =
        Errors.toProto(
            Errors.of(Code.UNAVAILABLE, ErrorReason.ERROR_REASON_IN_DOUBT, "灯".repeat(1_000)));
    outcomes.count(9_998, false);
    outcomes.settleOthers(RowOutcome.ROW_OUTCOME_IN_DOUBT, cause);

    Status error = requireNonNull(StatusProto.fromThrowable(outcomes.failure(cause)));

    int percentEncoded = 3 * error.getMessageBytes().size();
    assertThat(percentEncoded + Base64.getEncoder().encode(error.toByteArray()).length)
        .isLessThanOrEqualTo(3_750);
    assertThat(error.getMessage()).matches("灯+…");
    RecordSummary summary = error.getDetails(1).unpack(RecordSummary.class);
    assertThat(BitSet.valueOf(summary.getCountedRows().toByteArray()).stream())
        .containsExactly(9_998);
    assertThat(BitSet.valueOf(summary.getInDoubtRows().toByteArray()).cardinality())
        .isEqualTo(9_999);
  }
}
