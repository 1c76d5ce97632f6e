package org.tallyring.shardserver.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.UpdateNamespaceRequest;

class DefinitionEditsTest {

  private static final long DAY = 86_400_000;
  private static final NamespaceDefinition SHOP =
      NamespaceDefinition.newBuilder()
          .setName("shop")
          .setRetention(Retention.newBuilder().setHourMillis(50 * DAY))
          .addMetrics(MetricDefinition.newBuilder().setName("views"))
          .addMetrics(MetricDefinition.newBuilder().setName("stock").setMinimum(0))
          .build();
  private static final NamespaceDefinition VIEWS = DefinitionEdits.deleteMetric(SHOP, "stock");

  private static UpdateNamespaceRequest ttl(long millis) {
    return UpdateNamespaceRequest.newBuilder().setKeyTtlMillis(millis).build();
  }

  private static void assertRejected(ErrorReason reason, ThrowingCallable edit) {
    assertThatThrownBy(edit).extracting(Errors::reasonOf).isEqualTo(reason);
  }

  @Test
  void anUpdateChangesOnlyTheGivenFields() {
    Retention days = Retention.newBuilder().setDayMillis(1_000 * DAY).build();
    NamespaceDefinition updated =
        DefinitionEdits.update(VIEWS, ttl(DAY).toBuilder().setRetention(days).build());

    assertThat(updated)
        .isEqualTo(VIEWS.toBuilder().mergeRetention(days).setKeyTtlMillis(DAY).build());
    assertThat(DefinitionEdits.update(updated, ttl(0)).hasKeyTtlMillis()).isFalse();
  }

  @Test
  void rejectsATtlBelowOneDayOrWithAMinimum() {
    assertRejected(
        ErrorReason.ERROR_REASON_BAD_PARAMETER, () -> DefinitionEdits.update(VIEWS, ttl(DAY - 1)));
    assertRejected(
        ErrorReason.ERROR_REASON_BAD_PARAMETER, () -> DefinitionEdits.update(SHOP, ttl(DAY)));
  }

  @Test
  void aMetricInUseIsNotDeleted() {
    NamespaceDefinition watched =
        SHOP.toBuilder()
            .addRules(ThresholdRule.newBuilder().setName("busy").setMetric("views"))
            .build();

    assertRejected(
        ErrorReason.ERROR_REASON_METRIC_IN_USE,
        () -> DefinitionEdits.deleteMetric(watched, "views"));
    assertRejected(
        ErrorReason.ERROR_REASON_METRIC_IN_USE, () -> DefinitionEdits.deleteMetric(VIEWS, "views"));
    assertRejected(
        ErrorReason.ERROR_REASON_METRIC_NOT_FOUND,
        () -> DefinitionEdits.deleteMetric(VIEWS, "stock"));
  }

  @Test
  void addingALabelIsIdempotent() {
    NamespaceDefinition labelled = DefinitionEdits.addLabel(VIEWS, "views", "country");

    assertThat(DefinitionEdits.addLabel(labelled, "views", "country")).isEqualTo(labelled);
  }
}
