package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.internal.v1.NamespaceDeleted;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.Batches;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;
import org.tallyring.shardserver.ownership.term.RangeSettings;

/** A rejected retry, and the delayed first attempt that arrives after the stock was replenished. */
final class FinalRejectionsTest {

  private static final NamespaceDefinition SHOP =
      RangeHarness.NAMESPACE.toBuilder()
          .setRevision(1)
          .setMetrics(0, MetricDefinition.newBuilder().setName("clicks").setMinimum(0))
          .build();
  private static final RecordBatch FIRST_ATTEMPT = RangeHarness.deltas(1, "lamp", -1);
  private static final RecordBatch RETRY =
      FIRST_ATTEMPT.toBuilder().setRejectionIsFinal(true).build();

  private final RangeHarness harness = new RangeHarness();

  private List<String> send(RangeHandle range, int session, RecordBatch batch) {
    harness.submit(range, session, batch, SHOP);
    harness.settle();
    return harness.takeAnswers();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNextOwnerRejectsTheDelayedAttempt(boolean fromSnapshot) {
    if (fromSnapshot) {
      harness.settings = new RangeSettings(1, 1, Long.MAX_VALUE, 0);
    }
    RangeHandle first = harness.open();
    assertThat(send(first, 1, RETRY)).containsExactly("1:BELOW_MINIMUM");
    send(first, 0, RangeHarness.large(0, 5_000));
    send(first, 0, RangeHarness.deltas(0, "lamp", 10));

    RangeHandle next = harness.open();

    assertThat(send(next, 1, FIRST_ATTEMPT)).containsExactly("1:BELOW_MINIMUM");
    assertThat(harness.count(next, "lamp")).isEqualTo(10);
  }

  @Test
  void noAttemptIsRejectedBeforeTheRejectionIsDurable() {
    RangeHandle range = harness.open();

    harness.submit(range, 1, RETRY, SHOP);
    harness.submit(range, 1, RETRY, SHOP);
    assertThat(harness.takeAnswers()).isEmpty();

    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:BELOW_MINIMUM", "1:BELOW_MINIMUM");
  }

  @Test
  void aFencedOwnerDoesNotRejectARetryThatCountedElsewhere() {
    RangeHandle fenced = harness.open();
    send(fenced, 0, RangeHarness.deltas(0, "desk", 1));
    RangeHandle next = harness.open();
    send(next, 0, RangeHarness.deltas(0, "lamp", 1));
    assertThat(send(next, 1, FIRST_ATTEMPT)).containsExactly("1:APPLIED");

    assertThat(send(fenced, 1, RETRY)).containsExactly("1:IN_DOUBT");
  }

  @Test
  void deletingANamespaceFreesTheRejectionsOfItsRequests() {
    RangeHandle range = harness.open();
    assertThat(send(range, 1, Batches.ofRequest(RETRY.toBuilder(), 5).build()))
        .containsExactly("1:BELOW_MINIMUM");
    var _ =
        range.append(
            JournalEntry.newBuilder()
                .setNamespaceDeleted(
                    NamespaceDeleted.newBuilder().setNamespaceUid(RangeHarness.UID))
                .build(),
            engine -> true);
    harness.settle();

    assertThat(harness.<Long>ask(range, engine -> engine.stats().size(RangeHarness.UID).bytes()))
        .isZero();
  }

  @Test
  void aProducerSessionCannotContinueARequestId() {
    RangeHandle range = harness.open();
    send(range, 1, Batches.ofRequest(RangeHarness.deltas(1, "lamp", 1).toBuilder(), 5).build());

    assertThat(send(range, 1, RangeHarness.deltas(2, "lamp", 1)))
        .containsExactly("2:REQUEST_ID_CONFLICT");
  }

  @Test
  void aRejectionExpiresWithItsSession() {
    RangeHandle range = harness.open();
    send(range, 1, RETRY);

    harness.now += 3_600_001;
    send(range, 0, RangeHarness.deltas(0, "lamp", 1));

    assertThat(send(range, 1, FIRST_ATTEMPT)).containsExactly("1:APPLIED");
  }
}
