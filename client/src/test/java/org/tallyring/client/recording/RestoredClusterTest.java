package org.tallyring.client.recording;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.Topology;

/** Tests a recorder whose cluster is replaced at the same addresses. */
final class RestoredClusterTest {

  @AutoClose private final RecorderHarness harness = new RecorderHarness(2, 1);
  private final SourceSection part = new SourceSection("log", "0", new long[] {-1, -1}, 1);

  RestoredClusterTest() {
    harness.cluster.move(0, 0);
    harness.cluster.move(1, 0);
  }

  @ParameterizedTest
  @CsvSource({"second, 1", "second, 2", "second, 8"})
  void resendsOnlyWhatCannotHaveCounted(String id, int ranges) {
    harness.cluster.faults(request -> Fault.ANSWER_LOST);
    CompletableFuture<RecordResult> unanswered = harness.record("a", 1);
    harness.advance(Duration.ofSeconds(1));
    harness.cluster.faults(request -> Fault.NONE);
    harness.cluster.restore(id, ranges);
    harness.loop.runAll();
    CompletableFuture<RecordResult> buffered = harness.record("a", 2);
    var rowsAtFlush = harness.recorder.flush().thenApply(done -> harness.cluster.rows().size());

    harness.advance(Duration.ofSeconds(10));

    assertThat(harness.cluster.rows()).extracting(FakeLedger.Row::delta).containsExactly(1L, 2L);
    assertThat(RecorderHarness.failureOf(unanswered).isInDoubt()).isTrue();
    assertThat(buffered).isCompletedWithValue(RecordResult.APPLIED);
    assertThat(rowsAtFlush).isCompletedWithValue(2);
  }

  @ParameterizedTest
  @CsvSource({"second, 1", "second, 2", "second, 8", "first, 2"})
  void aSourceStopsBeforeItSkipsLostRows(String id, int ranges) {
    read(0);
    harness.cluster.restore(id, ranges);

    assertSourceStops();
  }

  @Test
  void aSourceStopsIfItsRangeHasLostABatch() {
    read(0);
    harness.cluster.ledger(harness.cluster.rangeOf("a")).rewindSessions();

    assertSourceStops();
  }

  @Test
  void aSourceStopsInACopyFromBeforeItsSession() {
    read(0);
    harness.cluster.ledger(harness.cluster.rangeOf("a")).rollBack();

    assertSourceStops();
  }

  @Test
  void aSourceStopsInACopyThatLacksTheQueriedPositions() {
    SourceSection queried = new SourceSection("log", "0", new long[] {5, 5}, 1);
    harness.recorder.recordFrom(queried, 6, Row.of("clicks", "a".getBytes(UTF_8)));
    harness.advance(Duration.ofSeconds(10));

    assertThat(harness.cluster.rows()).isEmpty();
    assertThat(harness.recorder.broken()).isNotNull();
  }

  @ParameterizedTest
  @CsvSource({"NONE", "ANSWER_LOST"})
  void aSourceStopsBeforeAFailedFlushCompletes(Fault fault) {
    read(0);
    harness.cluster.ledger(harness.cluster.rangeOf("a")).rollBack();
    harness.cluster.faults(request -> fault);
    harness.recorder.recordFrom(part, 1, Row.of("clicks", "a".getBytes(UTF_8)));
    var stoppedAtFlush =
        harness.recorder.flush().thenApply(done -> harness.recorder.broken() != null);

    harness.advance(Duration.ofMinutes(3));

    assertThat(stoppedAtFlush).isCompletedWithValue(true);
  }

  @Test
  void aSourceContinuesAfterItsSessionHasExpired() {
    read(0);
    harness.cluster.ledger(harness.cluster.rangeOf("a")).forgetAllSessions();
    read(1);

    assertThat(harness.cluster.rows()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLaggingServerIsNoRestore(int movedRanges) {
    read(0);
    Topology lagging = harness.cluster.message();
    for (int range = 0; range < movedRanges; range++) {
      harness.cluster.move(range, 0);
    }
    harness.advance(Duration.ofSeconds(1));
    harness.cluster.publish(0, lagging);
    harness.advance(Duration.ofSeconds(10));
    read(1);

    assertThat(harness.cluster.rows()).hasSize(2);
  }

  private void assertSourceStops() {
    read(1);
    assertThat(harness.cluster.rows()).hasSize(1);
    assertThat(harness.failures).hasSize(1);
    assertThatThrownBy(() -> read(2))
        .isInstanceOfSatisfying(
            TallyringException.class,
            failure ->
                assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT));
  }

  private void read(long position) {
    harness.recorder.recordFrom(part, position, Row.of("clicks", "a".getBytes(UTF_8)));
    harness.advance(Duration.ofSeconds(10));
  }
}
