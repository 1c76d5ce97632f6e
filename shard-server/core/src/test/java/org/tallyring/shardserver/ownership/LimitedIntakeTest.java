package org.tallyring.shardserver.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.tallyring.shardserver.ownership.term.RangeHarness.NAMESPACE;
import static org.tallyring.shardserver.ownership.term.RangeHarness.batch;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.NamespaceLimits;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.proto.v1.RecordStreamResponse;
import org.tallyring.shardserver.ownership.term.RangeHandle;
import org.tallyring.shardserver.ownership.term.RangeHarness;

/** Tests admission under namespace limits. */
final class LimitedIntakeTest {

  private static final int A = 1;
  private static final int B = 2;

  private final RangeHarness harness = new RangeHarness();
  private final RangeHandle range = harness.open();
  private final NamespaceLimits.Builder limits = NamespaceLimits.newBuilder();

  private void submit(int session, RecordBatch batch) {
    NamespaceDefinition limited = NAMESPACE.toBuilder().setLimits(limits).build();
    harness.submit(range, session, batch, limited);
  }

  @Test
  void aRateLimitedBatchIsRetriedWithTheSameSequence() {
    limits.setMaxRate(2);
    submit(A, batch(1, "a", "b", "c"));
    submit(A, batch(2, "a"));
    RecordStreamResponse refused = harness.answers.get(0);
    // The gap before the next batch is not a producer error.
    submit(A, batch(3, "a"));
    submit(B, batch(2, "a"));
    assertThat(harness.takeAnswers())
        .containsExactly("2:NAMESPACE_BUSY", "3:NAMESPACE_BUSY", "2:NAMESPACE_BUSY");
    StatusRuntimeException error = Errors.fromProto(refused.getError());
    assertThat(error.getStatus().getCode()).isEqualTo(Code.RESOURCE_EXHAUSTED);
    assertThat(error).hasMessageContaining("max_rate: over 2 increments per second in namespace");
    assertThat(Errors.metadataOf(error)).containsEntry("limit", "max_rate");
    Duration delay = Errors.retryDelayOf(error).orElseThrow();
    assertThat(delay).isBetween(Duration.ofMillis(500), Duration.ofMillis(501));

    harness.settle();
    harness.nanos += delay.toNanos();
    // A duplicate is always acknowledged, and uses no quota.
    submit(A, batch(1, "a", "b", "c"));
    submit(A, batch(2, "a"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "1:DUPLICATE", "2:APPLIED");
    harness.nanos += Duration.ofSeconds(1).toNanos();
    submit(A, batch(4, "a"));
    assertThat(harness.takeAnswers()).containsExactly("4:SEQUENCE_GAP");
    assertThat(harness.count(range, "a")).isEqualTo(2);
  }

  @Test
  void aRateLimitDoesNotAffectOtherNamespaces() {
    limits.setMaxRate(1);
    submit(A, batch(1, "a", "b"));
    submit(A, batch(2, "a"));
    harness.submit(range, B, batch(1, "a"), NAMESPACE.toBuilder().setUid(8).build());
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("2:NAMESPACE_BUSY", "1:APPLIED", "1:APPLIED");
  }

  @Test
  void rejectsNewKeysOverTheLimitPerRowAndCountsExistingOnes() {
    limits.setMaxKeys(2);
    submit(A, batch(1, "a"));
    // The key in flight counts as existing, and each new key is counted once.
    submit(A, batch(2, "a", "b", "b", "c", "a", "d"));
    RecordStreamResponse refused = harness.answers.get(0);
    assertThat(harness.takeAnswers()).containsExactly("2:NAMESPACE_FULL");
    assertThat(refused.getInvalidRowsList()).containsExactly(3, 5);
    assertThat(refused.getError().getMessage())
        .startsWith("rows[3].key: cannot add a new key: namespace shop has reached its limit of 2");
    assertThat(Errors.metadataOf(Errors.fromProto(refused.getError())))
        .containsEntry("limit", "max_keys");

    submit(A, batch(2, "a", "b", "b", "a"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("1:APPLIED", "2:APPLIED");
    assertThat(harness.count(range, "b")).isEqualTo(2);

    // A limit below the current key count affects only new keys.
    limits.setMaxKeys(1);
    submit(A, batch(3, "a", "b"));
    submit(A, batch(4, "e"));
    harness.settle();
    assertThat(harness.takeAnswers()).containsExactly("4:NAMESPACE_FULL", "3:APPLIED");
  }
}
