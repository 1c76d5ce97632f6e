package org.tallyring.cli.backup;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Collections;
import java.util.List;
import org.tallyring.cli.console.CliException;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.DeleteWebhookRequest;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Retention;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.ThresholdRule;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.proto.v1.Webhook;

/**
 * Gives the namespace {@code default} the definition from a backup.
 *
 * <p>A restore takes a definition from the snapshot only when it creates the namespace. This
 * namespace always exists and cannot be deleted, so it is edited instead.
 */
final class DefaultNamespace {

  private final AdminCommand cluster;
  private final NamespaceDefinition present;
  private final NamespaceDefinition wanted;

  DefaultNamespace(AdminCommand cluster, NamespaceDefinition present, NamespaceDefinition wanted) {
    this.cluster = cluster;
    this.present = present;
    this.wanted = wanted;
  }

  /** Whether the namespace is as in a new cluster: never edited, and without increments. */
  boolean isUnused() {
    if (present.getRevision() != 1) {
      return false;
    }
    GetMetricStatsResponse stats =
        cluster.callAdmin(stub -> stub.getMetricStats(GetMetricStatsRequest.getDefaultInstance()));
    if (stats.getRangesIncluded() != stats.getRangesTotal()) {
      throw CliException.failed(
          "cannot restore: some ranges are not served. Check `tally ranges`, then retry");
    }
    return stats.getMetricsList().stream().allMatch(metric -> metric.getHits() == 0);
  }

  /** Fails unless the labels of each existing metric are a prefix of its labels in the backup. */
  void requireEditable() {
    for (MetricDefinition metric : wanted.getMetricsList()) {
      MetricDefinition existing = Namespaces.metric(present, metric.getName()).orElse(null);
      if (existing != null
          && Collections.indexOfSubList(metric.getLabelsList(), existing.getLabelsList()) != 0) {
        throw CliException.failed(
            "cannot restore namespace default: its metric %s does not match the backup. Select the"
                    .formatted(metric.getName())
                + " other namespaces with --namespace, or restore into a new cluster");
      }
    }
  }

  /** Creates the backup's metrics, after removing the rules and limits that could prevent that. */
  void beforeRestore() {
    for (Webhook webhook : present.getWebhooksList()) {
      cluster.callAdmin(stub ->
          stub.deleteWebhook(DeleteWebhookRequest.newBuilder().setName(webhook.getName()).build()));
    }
    for (ThresholdRule rule : present.getRulesList()) {
      cluster.callAdmin(stub ->
          stub.deleteThreshold(
              DeleteThresholdRequest.newBuilder().setName(rule.getName()).build()));
    }
    if (present.hasLimits()) {
      List<String> limits =
          present.getLimits().getAllFields().keySet().stream()
              .map(FieldDescriptor::getName)
              .toList();
      setLimits(SetNamespaceLimitsRequest.newBuilder().addAllRemoved(limits).build());
    }
    restoreDurations();
    wanted.getMetricsList().forEach(this::restore);
    for (MetricDefinition metric : present.getMetricsList()) {
      if (Namespaces.metric(wanted, metric.getName()).isEmpty()) {
        cluster.callAdmin(stub ->
            stub.deleteMetric(
                DeleteMetricRequest.newBuilder().setMetric(metric.getName()).build()));
      }
    }
  }

  /** Runs before the counts are restored, because a shorter retention would drop some of them. */
  private void restoreDurations() {
    if (!durations(wanted).equals(durations(present))) {
      cluster.callAdmin(stub -> stub.updateNamespace(durations(wanted)));
    }
  }

  private static UpdateNamespaceRequest durations(NamespaceDefinition namespace) {
    return UpdateNamespaceRequest.newBuilder()
        .setLatenessMillis(Namespaces.latenessMillis(namespace))
        .setRetention(
            Retention.newBuilder()
                .setMinuteMillis(Namespaces.minuteRetentionMillis(namespace))
                .setHourMillis(Namespaces.hourRetentionMillis(namespace))
                .setDayMillis(Namespaces.dayRetentionMillis(namespace)))
        .setEventIdHorizonMillis(Namespaces.eventIdHorizonMillis(namespace))
        .setKeyTtlMillis(namespace.getKeyTtlMillis())
        .build();
  }

  private void restore(MetricDefinition metric) {
    MetricDefinition existing = Namespaces.metric(present, metric.getName()).orElse(null);
    if (existing == null) {
      cluster.callAdmin(
          stub -> stub.createMetric(CreateMetricRequest.newBuilder().setMetric(metric).build()));
    } else if (!metric.equals(existing)) {
      SwapMetricRequest swap =
          SwapMetricRequest.newBuilder()
              .setMetric(withStrategy(metric))
              .setResetParameters(true)
              .setDiscardCounts(true)
              .build();
      cluster.callAdmin(stub -> stub.swapMetric(swap));
      for (String label : metric.getLabelsList()) {
        cluster.callAdmin(stub ->
            stub.addLabel(
                AddLabelRequest.newBuilder().setMetric(metric.getName()).setLabel(label).build()));
      }
    }
  }

  /** A swap must name the strategy that a definition may leave implicit. */
  private static MetricDefinition withStrategy(MetricDefinition metric) {
    return metric.getStrategyCase() == MetricDefinition.StrategyCase.STRATEGY_NOT_SET
        ? metric.toBuilder().setFixedWindow(FixedWindow.getDefaultInstance()).build()
        : metric;
  }

  /** Sets the backup's threshold rules, webhooks and limits. */
  void afterRestore() {
    for (ThresholdRule rule : wanted.getRulesList()) {
      cluster.callAdmin(
          stub -> stub.setThreshold(SetThresholdRequest.newBuilder().setRule(rule).build()));
    }
    for (Webhook webhook : wanted.getWebhooksList()) {
      cluster.callAdmin(
          stub -> stub.setWebhook(SetWebhookRequest.newBuilder().setWebhook(webhook).build()));
    }
    if (wanted.hasLimits()) {
      setLimits(SetNamespaceLimitsRequest.newBuilder().setLimits(wanted.getLimits()).build());
    }
  }

  private void setLimits(SetNamespaceLimitsRequest request) {
    cluster.callAdmin(stub -> stub.setNamespaceLimits(request));
  }
}
