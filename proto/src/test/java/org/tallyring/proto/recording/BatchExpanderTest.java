package org.tallyring.proto.recording;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.v1.LabelSet;
import org.tallyring.proto.v1.RecordBatch;

class BatchExpanderTest {

  @Test
  void everyRowHasItsKeyAndEverySetItsValues() {
    RecordBatch compact =
        RecordBatch.newBuilder()
            .setKeys(ByteString.copyFromUtf8("oakelm"))
            .addAllKeyLengths(List.of(3, 0, 3, 0))
            .addAllKeyRows(List.of(0, 2))
            .addAllLabelNames(List.of("country", "device"))
            .addAllLabelValues(List.of("DE", "phone"))
            .addAllLabelSetValues(List.of(1, 0, 1, 2))
            .addAllLabelSetIndexes(List.of(1, 2, 0, 1))
            .build();

    assertThat(BatchExpander.of(compact))
        .isEqualTo(
            RecordBatch.newBuilder()
                .setKeys(ByteString.copyFromUtf8("oakoakelmelm"))
                .addAllKeyLengths(List.of(3, 3, 3, 3))
                .addLabelSets(LabelSet.newBuilder().putLabels("country", "DE"))
                .addLabelSets(
                    LabelSet.newBuilder().putLabels("country", "DE").putLabels("device", "phone"))
                .addAllLabelSetIndexes(List.of(1, 2, 0, 1))
                .build());
  }
}
