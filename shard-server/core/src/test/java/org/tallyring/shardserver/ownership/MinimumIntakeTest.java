package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDefined;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.proto.v1.SourcePart;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.shardserver.engine.batch.ReceivedBatch;
import org.tallyring.shardserver.ownership.intake.RangeIntake;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Admission of a metric with a minimum, over a journal that acknowledges on demand. */
class MinimumIntakeTest {

  private static final String PENDING = "pending";

  private NamespaceDefinition shop =
      NamespaceDefinition.newBuilder()
          .setName("shop")
          .setUid(7)
          .setRevision(1)
          .addMetrics(MetricDefinition.newBuilder().setName("stock").setMinimum(0))
          .addMetrics(MetricDefinition.newBuilder().setName("likes"))
          .build();

  private final ListJournal journal = new ListJournal();
  private final RangeEngine engine = new RangeEngine(0);
  private final RangeIntake intake =
      Intakes.of(engine, journal, () -> Instant.ofEpochMilli(1_709_208_000_000L));

  private final List<String> outcomes = new ArrayList<>();

  @BeforeEach
  void stockThree() {
    journal.hold();
    submit(withId(rows(3), "delivery"));
    acknowledge();
    outcomes.clear();
  }

  @Test
  void countsDecrementsInFlight() {
    submit(rows(-2));
    submit(rows(-2));
    submit(rows(-1));

    acknowledge();

    assertThat(outcomes).containsExactly("applied", "BELOW_MINIMUM [0]", "applied");
    assertThat(stock()).isZero();
  }

  @Test
  void pipelinesDecrementsThatFit() {
    submit(rows(-1));
    acknowledge();
    int entries = journal.entries.size();
    submit(rows(-1));
    submit(rows(-1));
    // A rejection for another key would have to wait behind a waiting batch.
    submit(rows(-1).setKeys(ByteString.copyFromUtf8("b")));

    assertThat(outcomes).containsExactly("applied", PENDING, PENDING, "BELOW_MINIMUM [0]");
    acknowledge();
    assertThat(journal.entries).hasSize(entries + 2);
  }

  @Test
  void countsADeliveryInFlight() {
    submit(rows(2));
    submit(rows(-5));

    acknowledge();

    assertThat(outcomes).containsExactly("applied", "applied");
  }

  @Test
  void checksRowsInOrderWithoutTheRejectedOnes() {
    submit(rows(-4, -2, -2, 1, -2, -1));

    assertThat(outcomes).containsExactly("BELOW_MINIMUM [0, 2, 5]");
    assertThat(stock()).isEqualTo(3);
  }

  @Test
  void rejectsAMergedRowWhole() {
    submit(rows(-1).addRepeats(4));

    assertThat(outcomes).containsExactly("BELOW_MINIMUM [0]");
  }

  @Test
  void aRetryOfTheLastSaleIsADuplicate() {
    submit(rows(-3).setSequence(1), ByteString.copyFrom(new byte[16]));
    submit(rows(-3).setSequence(1), ByteString.copyFrom(new byte[16]));
    acknowledge();
    submit(rows(-3).setSequence(1), ByteString.copyFrom(new byte[16]));

    assertThat(outcomes).containsExactly("applied", "duplicate", "duplicate");
  }

  @Test
  void aKnownEventIdIsADuplicateEvenInFlight() {
    submit(withId(rows(-3), "order"));
    submit(withId(rows(-3), "order"));

    acknowledge();

    assertThat(outcomes).containsExactly("applied", "applied, duplicates [0]");
    assertThat(stock()).isZero();
  }

  @Test
  void aDuplicateDeliveryAddsNoStock() {
    submit(withId(rows(3), "delivery"));
    submit(rows(-4));
    acknowledge();
    submit(withId(rows(3, -4), "delivery").addEventIdLengths(0));

    assertThat(outcomes)
        .containsExactly("applied, duplicates [0]", "BELOW_MINIMUM [0]", "BELOW_MINIMUM [1]");
  }

  @Test
  void aKnownSourcePositionIsADuplicate() {
    submit(fromSource(rows(1, -4)));
    submit(fromSource(rows(1, -4)));
    submit(fromSource(rows(1, -4, -1)));

    acknowledge();

    assertThat(outcomes)
        .containsExactly("applied", "applied, duplicates [0, 1]", "BELOW_MINIMUM [2]");
    assertThat(stock()).isZero();
  }

  @Test
  void waitsForAnEntryThatMayRemoveTheStock() {
    NamespaceDefinition restored =
        shop.toBuilder().setUid(8).setReplacesUid(7).setRevision(2).build();
    var _ =
        intake.append(
            JournalEntry.newBuilder()
                .setNamespaceDefined(NamespaceDefined.newBuilder().setDefinition(restored))
                .build());
    submit(rows(-1));

    assertThat(outcomes).containsExactly(PENDING);
    acknowledge();
    assertThat(outcomes).containsExactly("BELOW_MINIMUM [0]");
  }

  @Test
  void keepsTheStockAcrossASwapOfTheBucketLength() {
    NamespaceDefinition.Builder swapped = shop.toBuilder().setRevision(2);
    swapped.getMetricsBuilder(0).getFixedWindowBuilder().setBucketMillis(10_000);
    shop = swapped.build();
    submit(rows(-3));
    submit(rows(-1));

    acknowledge();

    assertThat(outcomes).containsExactly("applied", "BELOW_MINIMUM [0]");
  }

  @Test
  void otherMetricsMayBecomeNegative() {
    submit(rows(-9, -3).addMetrics("likes").addMetricIndexes(1).addMetricIndexes(0));

    acknowledge();

    assertThat(outcomes).containsExactly("applied");
  }

  @Test
  void aDelayedAttemptDoesNotCountAfterItsRetryWasRejected() {
    ByteString session = ByteString.copyFromUtf8("sixteen-bytes-id");
    submit(rows(-1, -4).setSequence(1).setRejectionIsFinal(true), session);
    submit(rows(10));
    acknowledge();

    submit(rows(-1, -4).setSequence(1), session);
    acknowledge();

    assertThat(outcomes).containsExactly("BELOW_MINIMUM [1]", "applied", "BELOW_MINIMUM [1]");
    assertThat(stock()).isEqualTo(13);
  }

  @Test
  void theSequenceOfAnyOtherRejectedBatchCanBeUsedAgain() {
    ByteString session = ByteString.copyFromUtf8("sixteen-bytes-id");
    submit(rows(-4).setSequence(1), session);
    submit(rows(-3).setSequence(1), session);
    acknowledge();

    assertThat(outcomes).containsExactly("BELOW_MINIMUM [0]", "applied");
  }

  private void acknowledge() {
    journal.release();
    journal.hold();
  }

  private long stock() {
    return engine.reads().count(7, "stock", Interval.window(WindowLevel.ALL, 0), new byte[] {'a'});
  }

  private void submit(RecordBatch.Builder rows) {
    submit(rows, ByteString.EMPTY);
  }

  private void submit(RecordBatch.Builder rows, ByteString session) {
    int index = outcomes.size();
    outcomes.add(PENDING);
    intake.submit(
        new Submission(
            session,
            ReceivedBatch.of(rows.build()),
            shop,
            response -> outcomes.set(index, outcome(response))));
  }

  private static String outcome(RecordStreamResponse response) {
    return switch (response.getOutcome()) {
      case OUTCOME_APPLIED ->
          response.getDuplicateRowsCount() == 0
              ? "applied"
              : "applied, duplicates " + response.getDuplicateRowsList();
      case OUTCOME_DUPLICATE -> "duplicate";
      default ->
          Errors.reasonOf(response.getError()).name().replace("ERROR_REASON_", "")
              + " "
              + response.getInvalidRowsList();
    };
  }

  private static RecordBatch.Builder rows(long... deltas) {
    RecordBatch.Builder batch =
        RecordBatch.newBuilder()
            .setNamespace("shop")
            .addMetrics("stock")
            .setKeys(ByteString.copyFromUtf8("a".repeat(deltas.length)));
    Arrays.stream(deltas).forEach(delta -> batch.addKeyLengths(1).addDeltas(delta));
    return batch;
  }

  private static RecordBatch.Builder withId(RecordBatch.Builder batch, String id) {
    return batch.setEventIds(ByteString.copyFromUtf8(id)).addEventIdLengths(id.length());
  }

  private static RecordBatch.Builder fromSource(RecordBatch.Builder batch) {
    IntStream.range(0, batch.getDeltasCount()).forEach(batch::addPositionOffsets);
    return batch.addSourceParts(SourcePart.newBuilder().setSource("orders").setPart("0"));
  }
}
