package org.tallyring.benchmarks;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.tallyring.benchmarks.rankings.SteadyWrites;

final class SteadyWritesTest {

  @Test
  void aWriterThatMissesTheRateFailsTheRun() {
    SteadyWrites.Writer slow = count -> await().pollDelay(Duration.ofMillis(100)).until(() -> true);

    assertThatThrownBy(() -> SteadyWrites.during(slow, () -> {}))
        .hasMessageContaining("instead of 1,000/s");
  }
}
