package org.tallyring.client.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.client.recording.RecorderHarness.failureOf;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.tallyring.client.RecordResult;
import org.tallyring.client.TallyringException;
import org.tallyring.client.fake.FakeLedger;
import org.tallyring.client.fake.Fault;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Tests rows whose metric needs a lookup, on a manual clock. */
final class BacklogTest {

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  @AutoClose
  private final RecorderHarness harness = new RecorderHarness(1, 1, DEADLINE, 1 << 20, 7);

  @Test
  void aMisspelledMetricIsReportedWithoutReachingAShardOrDelayingOthers() {
    Set<String> sent = new HashSet<>();
    harness.cluster.faults(request -> {
      sent.addAll(request.getBatch().getMetricsList());
      return Fault.NONE;
    });
    for (int i = 0; i < 100; i++) {
      harness.recorder.record(row("clikcs", null));
      CompletableFuture<RecordResult> good = harness.record("a", 1);
      harness.advance(Duration.ofMillis(10));
      assertThat(good).isCompletedWithValue(RecordResult.APPLIED);
    }
    CompletableFuture<?> flush = harness.recorder.flush();
    harness.loop.runAll();
    assertThat(flush).isNotDone();
    harness.advance(Duration.ofSeconds(5));

    assertThat(flush).isDone();
    assertThat(sent).containsExactly("clicks");
    assertThat(harness.lookups).isEqualTo(6);
    assertThat(harness.failures)
        .hasSize(100)
        .extracting(failure -> failure.cause().reason())
        .containsOnly(ErrorReason.ERROR_REASON_METRIC_NOT_FOUND);
    assertThat(harness.recorder.waiting()).isZero();
    assertThat(harness.recorder.bytesInFlight()).isZero();
  }

  @Test
  void aNewMetricCountsEvenIfTheFirstLookupMissesIt() {
    CompletableFuture<RecordResult> result = harness.recorder.recordAsync(row("likes", null));
    harness.advance(Duration.ofMillis(700));
    define("likes", 0);
    harness.advance(Duration.ofSeconds(1));

    assertThat(result).isCompletedWithValue(RecordResult.APPLIED);
  }

  @Test
  void convertsDecimalsExactlyAndInOrder() {
    harness.advance(MetricCatalog.MAX_AGE.plusSeconds(1));
    harness.recorder.record(row("revenue", "20"));
    harness.recorder.record(row("revenue", null));
    harness.recorder.record(row("revenue", "0.001"));
    harness.recorder.record(row("revenue", "-19.990"));
    harness.recorder.record(row("revenue", "1e30"));
    harness.advance(Duration.ofSeconds(1));

    assertThat(deltas()).containsExactly(2000L, 1L, -1999L);
    assertThat(harness.failures)
        .extracting(failure -> failure.increment() + " " + failure.cause().reason())
        .containsExactly(
            "revenue[a] += 0.001 ERROR_REASON_BAD_DELTA",
            "revenue[a] += 1E+30 ERROR_REASON_BAD_DELTA");
  }

  @Test
  void usesTheScaleOfARecreatedMetric() {
    define("revenue", 3);
    harness.advance(MetricCatalog.MAX_AGE.plusSeconds(1));
    harness.recorder.record(row("revenue", "1"));
    harness.advance(Duration.ofSeconds(1));

    assertThat(deltas()).containsExactly(1000L);
  }

  @Test
  void ifLookupsFailOnlyDecimalsOfUnknownScaleWait() {
    failLookups();
    CompletableFuture<RecordResult> unknownScale = harness.recorder.recordAsync(row("tips", "1"));
    harness.recorder.record(row("likes", null));
    harness.advance(MetricCatalog.MAX_AGE.multipliedBy(2));
    harness.recorder.record(row("revenue", "1"));
    harness.advance(DEADLINE);

    assertThat(deltas()).containsExactly(1L, 100L);
    assertThat(failureOf(unknownScale).reason()).isEqualTo(ErrorReason.ERROR_REASON_NOT_READY);
  }

  @Test
  void rowsOfASourceNeverOvertakeAHeldRow() {
    failLookups();
    SourceSection part = new SourceSection("log", "0", new long[] {SourceSection.NOTHING}, 1);
    harness.recorder.recordFrom(part, 0, row("tips", "1"));
    harness.advance(DEADLINE.dividedBy(2));
    harness.recorder.recordFrom(part, 1, row("clicks", null));
    harness.advance(DEADLINE);

    assertThat(deltas()).isEmpty();
    assertThat(harness.failures).hasSize(2);
    assertThat(harness.recorder.broken()).isNotNull();
  }

  /** Its caller chose the backlog during a drain, and got the lock afterwards. */
  @Test
  void aRowThatArrivesAfterTheDrainDoesNotHoldItsSuccessors() {
    harness.recorder.backlog.add(row("clicks", null), 0, null, null);

    assertThat(harness.recorder.backlog.bypass(row("clicks", null), null)).isNotNull();
    harness.advance(Duration.ofSeconds(1));
    assertThat(deltas()).containsExactly(1L);
    assertThat(harness.recorder.recorded()).isOne();
  }

  @Test
  void aRowThatArrivesAfterTheDrainDoesNotOvertakeAFailedRowOfItsSource() {
    failLookups();
    SourceSection part = new SourceSection("log", "0", new long[] {SourceSection.NOTHING}, 1);
    harness.recorder.recordFrom(part, 0, row("tips", "1"));
    harness.advance(DEADLINE.multipliedBy(2));
    harness.recorder.backlog.add(row("clicks", null), 0, new SourceLocation(part, 1, 0), null);
    harness.advance(Duration.ofSeconds(1));

    assertThat(deltas()).isEmpty();
    assertThat(harness.failures).hasSize(2);
  }

  @Test
  void heldRowsKeepTheirAge() {
    CompletableFuture<NamespaceDefinition> slow = new CompletableFuture<>();
    harness.definition = () -> slow;
    List<Integer> ages = new ArrayList<>();
    harness.cluster.faults(request -> {
      ages.add(request.getBatch().getAgeMillis());
      return Fault.NONE;
    });
    for (int i = 0; i < 2; i++) {
      var _ = harness.recorder.recordAsync(row("likes", null));
      harness.advance(Duration.ofSeconds(1));
    }
    slow.complete(namespace("likes", 0));
    harness.loop.runAll();

    assertThat(ages).containsExactly(2000, 1000);
  }

  private void failLookups() {
    harness.definition =
        () ->
            CompletableFuture.failedFuture(
                TallyringException.definite(ErrorReason.ERROR_REASON_DEADLINE, "no response"));
  }

  private void define(String metric, int scale) {
    harness.definition = () -> CompletableFuture.completedFuture(namespace(metric, scale));
  }

  private static NamespaceDefinition namespace(String metric, int scale) {
    return NamespaceDefinition.newBuilder()
        .addMetrics(MetricDefinition.newBuilder().setName(metric).setScale(scale))
        .build();
  }

  private List<Long> deltas() {
    return harness.cluster.rows().stream().map(FakeLedger.Row::delta).toList();
  }

  private static Row row(String metric, @Nullable String decimal) {
    return new Row(
        metric,
        "a".getBytes(StandardCharsets.UTF_8),
        Row.NO_USER,
        1,
        decimal == null ? null : new BigDecimal(decimal),
        Row.UNTIMED,
        null,
        Labels.NONE);
  }
}
