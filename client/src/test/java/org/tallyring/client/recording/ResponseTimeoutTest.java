package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.RecordResult;
import org.tallyring.client.fake.Fault;

/** Two ranges share a stream, and a batch of the first gets no response. */
final class ResponseTimeoutTest {
  private RecorderHarness harness = new RecorderHarness(2, 1);

  @AfterEach
  void close() {
    harness.close();
  }

  @Test
  void replacesAStreamTenSecondsAfterItsLastResponse() {
    CompletableFuture<RecordResult> pending = recordWithoutResponse();
    writeToTheOtherRange(5);

    harness.advance(Duration.ofSeconds(8));
    assertThat(pending).isNotDone();
    harness.advance(Duration.ofSeconds(3));

    assertThat(pending).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).hasSize(6);
  }

  @Test
  void keepsAStreamThatRespondsUntilABatchHasWaitedThirtySeconds() {
    CompletableFuture<RecordResult> pending = recordWithoutResponse();

    writeToTheOtherRange(29);
    assertThat(pending).isNotDone();
    writeToTheOtherRange(3);

    assertThat(pending).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).hasSize(33);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 15, 30})
  void retriesAtHalfOfAShorterDeadline(int seconds) {
    harness.close();
    harness = new RecorderHarness(2, 1, Duration.ofSeconds(seconds), 1 << 20, 7);
    CompletableFuture<RecordResult> pending = recordWithoutResponse();

    writeToTheOtherRange(seconds / 2 - 1);
    assertThat(pending).isNotDone();
    writeToTheOtherRange(3);

    assertThat(pending).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(harness.cluster.rows()).hasSize(seconds / 2 + 3);
  }

  private CompletableFuture<RecordResult> recordWithoutResponse() {
    harness.cluster.faults(request -> Fault.ANSWER_LOST);
    CompletableFuture<RecordResult> pending = harness.record(keyIn(0), 1);
    harness.advance(Duration.ofMillis(50));
    harness.cluster.faults(request -> Fault.NONE);
    return pending;
  }

  private void writeToTheOtherRange(int seconds) {
    for (int i = 0; i < seconds; i++) {
      CompletableFuture<RecordResult> result = harness.record(keyIn(1), 1);
      harness.advance(Duration.ofSeconds(1));
      assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
    }
  }

  private String keyIn(int range) {
    return IntStream.range(0, 100)
        .mapToObj(i -> "key-" + i)
        .filter(key -> harness.cluster.rangeOf(key) == range)
        .findFirst()
        .orElseThrow();
  }
}
