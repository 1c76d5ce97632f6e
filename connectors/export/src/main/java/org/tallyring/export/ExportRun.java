package org.tallyring.export;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * Exports a namespace, once or continuously. The process can be killed at any time: the next run
 * rewrites the interrupted window.
 */
public final class ExportRun {

  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(2);

  /** In follow mode, requests are retried indefinitely. */
  private static final Duration FOLLOW_RETRY_TIMEOUT = Duration.ofDays(10_000);

  private final Supplier<ServerConnection> connections;
  private final Scope scope;
  private final Target.Opener opener;
  private final ExportListener listener;
  private volatile boolean stopped;

  public ExportRun(
      Supplier<ServerConnection> connections,
      Scope scope,
      Target.Opener opener,
      ExportListener listener) {
    this.connections = connections;
    this.scope = scope;
    this.opener = opener;
    this.listener = listener;
  }

  /**
   * Writes the missing and outdated windows.
   *
   * @return the exported series, one per metric and window level
   */
  public List<Series> once() {
    try (ServerConnection connection = connections.get()) {
      return run(rankings(connection, RETRY_TIMEOUT), null);
    }
  }

  /** Writes the missing and outdated windows, then new and corrected ones until {@link #stop}. */
  public void follow() {
    try (ServerConnection connection = connections.get();
        Corrections corrections = new Corrections(connections.get(), scope.namespace())) {
      Rankings rankings = rankings(connection, FOLLOW_RETRY_TIMEOUT);
      while (!stopped) {
        run(rankings, corrections);
      }
    }
  }

  /** Stops the export after the current window. */
  public void stop() {
    stopped = true;
  }

  private Rankings rankings(ServerConnection connection, Duration retryTimeout) {
    return new Rankings(
        connection, scope.namespace(), scope.where(), retryTimeout, listener::waiting);
  }

  private List<Series> run(Rankings rankings, @Nullable Corrections corrections) {
    NamespaceDefinition definition = rankings.definition();
    checkMetrics(definition);
    checkLabels(definition);
    if (corrections != null) {
      corrections.beginScan(definition.getRevision());
    }
    try (Target target = opener.open(definition.getUid(), Namespaces.calendar(definition))) {
      Export export = new Export(rankings, target, scope, definition, listener, () -> stopped);
      List<Series> all = export.writeAll();
      if (corrections != null) {
        listener.caughtUp(all);
        export.follow(corrections);
      }
      return all;
    }
  }

  private void checkMetrics(NamespaceDefinition definition) {
    List<String> known =
        definition.getMetricsList().stream().map(MetricDefinition::getName).toList();
    for (String metric : scope.metrics()) {
      if (!known.contains(metric)) {
        throw ConnectorException.failed(
            "--metric: " + metric + " (expected: one of " + String.join(", ", known) + ")");
      }
    }
  }

  /** A metric without a label would be exported unfiltered, or not at all. */
  private void checkLabels(NamespaceDefinition definition) {
    scope.where().forEach(filter -> checkLabel(definition, "--where", filter.getName()));
    scope.by().forEach(label -> checkLabel(definition, "--by", label));
  }

  private void checkLabel(NamespaceDefinition definition, String option, String label) {
    List<String> lacking =
        definition.getMetricsList().stream()
            .filter(metric -> scope.hasMetric(metric.getName()) && !metric.hasSlidingWindow())
            .filter(metric -> !metric.getLabelsList().contains(label))
            .map(MetricDefinition::getName)
            .toList();
    if (!lacking.isEmpty()) {
      throw ConnectorException.failed(
          option
              + ": "
              + label
              + " is not a label of "
              + String.join(", ", lacking)
              + "; select metrics that have it with --metric");
    }
  }
}
