package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.client.recording.Intake.AppendResult.ADDED;
import static org.tallyring.client.recording.Intake.AppendResult.FIRST;
import static org.tallyring.client.recording.Intake.AppendResult.REPEATED;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class IntakeMergingTest {

  @Test
  void mergesEqualIncrementsButNoDecrements() {
    Intake intake = new Intake(() -> 0, batch -> {});

    List<Intake.AppendResult> results =
        LongStream.of(1, 1, -1, -1)
            .mapToObj(
                delta ->
                    intake.append(
                        Row.of("stock", new byte[] {'a'}).withDelta(delta),
                        1,
                        1,
                        null,
                        null,
                        Intake.NOW))
            .toList();

    assertThat(results).containsExactly(FIRST, REPEATED, ADDED, ADDED);
  }
}
