package org.tallyring.cli.backup;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.nio.file.Path;
import java.util.List;
import org.tallyring.cli.option.AdminCommand;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.DeleteThresholdRequest;
import org.tallyring.proto.v1.DeleteWebhookRequest;
import org.tallyring.proto.v1.FixedWindow;
import org.tallyring.proto.v1.GetMetricStatsRequest;
import org.tallyring.proto.v1.GetMetricStatsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.SetNamespaceLimitsRequest;
import org.tallyring.proto.v1.SetThresholdRequest;
import org.tallyring.proto.v1.SetWebhookRequest;
import org.tallyring.proto.v1.SwapMetricRequest;
import org.tallyring.proto.v1.ThresholdRule;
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

  /** Whether it is as a new cluster creates it: never edited, and without increments. */
  boolean isUnused() {
    if (present.getRevision() != 1) {
      return false;
    }
    GetMetricStatsResponse stats =
        cluster.ask(stub -> stub.getMetricStats(GetMetricStatsRequest.getDefaultInstance()));
    if (stats.getRangesIncluded() != stats.getRangesTotal()) {
      throw CliException.failed(
          "cannot restore: some ranges are not served. Check `tally ranges`, then retry");
    }
    return stats.getMetricsList().stream().allMatch(metric -> metric.getHits() == 0);
  }

  /** Fails if it has metrics that no edit can turn into those of the backup. */
  void requireEditable(Path file) {
    for (int i = 0; i < present.getMetricsCount(); i++) {
      MetricDefinition metric = present.getMetrics(i);
      if (i >= wanted.getMetricsCount()
          || !metric.getName().equals(wanted.getMetrics(i).getName())
          || !metric.getLabelsList().equals(wanted.getMetrics(i).getLabelsList())) {
        throw CliException.failed(
            "cannot restore namespace default: its metric %s does not match the backup. Select the"
                    .formatted(metric.getName())
                + " other namespaces with --namespace, and run `tally snapshot restore %s --namespace NEW`"
                    .formatted(file));
      }
    }
  }

  /** Creates the backup's metrics, after removing the rules and limits that could prevent that. */
  void beforeRestore() {
    for (Webhook webhook : present.getWebhooksList()) {
      cluster.ask(
          stub ->
              stub.deleteWebhook(
                  DeleteWebhookRequest.newBuilder().setName(webhook.getName()).build()));
    }
    for (ThresholdRule rule : present.getRulesList()) {
      cluster.ask(
          stub ->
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
    for (int i = 0; i < wanted.getMetricsCount(); i++) {
      MetricDefinition metric = wanted.getMetrics(i);
      if (i >= present.getMetricsCount()) {
        cluster.ask(
            stub -> stub.createMetric(CreateMetricRequest.newBuilder().setMetric(metric).build()));
      } else if (!metric.equals(present.getMetrics(i))) {
        SwapMetricRequest swap =
            SwapMetricRequest.newBuilder().setMetric(withStrategy(metric)).build();
        cluster.ask(stub -> stub.swapMetric(swap));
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
      cluster.ask(
          stub -> stub.setThreshold(SetThresholdRequest.newBuilder().setRule(rule).build()));
    }
    for (Webhook webhook : wanted.getWebhooksList()) {
      cluster.ask(
          stub -> stub.setWebhook(SetWebhookRequest.newBuilder().setWebhook(webhook).build()));
    }
    if (wanted.hasLimits()) {
      setLimits(SetNamespaceLimitsRequest.newBuilder().setLimits(wanted.getLimits()).build());
    }
    if (present.getEventIdHorizonMillis() != wanted.getEventIdHorizonMillis()) {
      cluster.console.note(
          "namespace default keeps this cluster's event id horizon, which differs from the backup's");
    }
  }

  private void setLimits(SetNamespaceLimitsRequest request) {
    cluster.ask(stub -> stub.setNamespaceLimits(request));
  }
}
