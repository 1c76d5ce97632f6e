package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Quota;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.Window;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.ownership.intake.RangeIntake;

/** Admission of quotas. */
class QuotaIntakeTest {
  private final RangeEngine engine = new RangeEngine(0);
  private final RangeIntake intake =
      Intakes.of(engine, new ListJournal(), () -> Instant.ofEpochMilli(1_709_208_000_000L));

  @Test
  void severalLimitsAndACostOfZeroAreAdmitted() {
    NamespaceDefinition.Builder api =
        NamespaceDefinition.newBuilder().setName("api").setUid(7).setRevision(1);
    api.addMetricsBuilder().setName("calls");
    Quota limit = Quota.newBuilder().setMaximum(5).setPer(Window.WINDOW_DAY).build();
    RecordBatch batch =
        RecordBatch.newBuilder()
            .setNamespace("api")
            .addMetrics("calls")
            .setKeys(ByteString.copyFromUtf8("aaa"))
            .addAllKeyLengths(List.of(1, 1, 1))
            .addAllDeltas(List.of(0L, 0L, 0L))
            .addAllValues(List.of(1L, 1L, 0L))
            .addQuotas(limit)
            .addQuotas(Quota.newBuilder().addLimits(limit))
            .addAllQuotaIndexes(List.of(1, 2, 1))
            .build();
    List<RecordStreamResponse> responses = new ArrayList<>();
    intake.submit(
        new Submission(ByteString.EMPTY, ReceivedBatch.of(batch), api.build(), responses::add));
    assertThat(responses.get(0).getResults().getCountsList()).containsExactly(1L, 2L, 2L);
  }
}
