package org.tallyring.export;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.criterion.AttributeGrouping;
import org.tallyring.proto.namespace.Lineage;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.storage.StoreException;

/**
 * Exports a namespace, once or continuously. The process can be killed at any time: the next run
 * rewrites the interrupted window.
 */
public final class ExportRun {

  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(2);

  /** In follow mode, requests are retried indefinitely. */
  private static final Duration FOLLOW_RETRY_TIMEOUT = Duration.ofDays(10_000);

  private static final Duration STORE_RETRY_DELAY = Duration.ofSeconds(10);

  private final Supplier<ServerConnection> connections;
  private final Scope scope;
  private final ExportTarget.Opener opener;
  private final boolean replaces;
  private final ExportListener listener;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private long completedScans;

  /**
   * Creates a run.
   *
   * @param replaces whether it may overwrite the export of another lineage or a deleted metric that
   *     it finds at its start
   */
  public ExportRun(
      Supplier<ServerConnection> connections,
      Scope scope,
      ExportTarget.Opener opener,
      boolean replaces,
      ExportListener listener) {
    this.connections = connections;
    this.scope = scope;
    this.opener = opener;
    this.replaces = replaces;
    this.listener = listener;
  }

  /**
   * Writes the missing and outdated windows.
   *
   * @return the exported series, one per metric and window level
   */
  public List<ExportedSeries> once() {
    try (ServerConnection connection = connections.get()) {
      return run(rankings(connection, RETRY_TIMEOUT), null);
    }
  }

  /** Writes the missing and outdated windows, then new and corrected ones until {@link #stop}. */
  public void follow() {
    try (ServerConnection connection = connections.get();
        CorrectionWatch corrections = new CorrectionWatch(connections.get(), scope.namespace())) {
      ExportedRankings rankings = rankings(connection, FOLLOW_RETRY_TIMEOUT);
      while (!isStopped()) {
        followUntilRescan(rankings, corrections);
      }
    }
  }

  /**
   * After a failure of S3, the next scan locks and reads it again, because another export may have
   * run.
   */
  private void followUntilRescan(ExportedRankings rankings, CorrectionWatch corrections) {
    long scansBefore = completedScans;
    try {
      run(rankings, corrections);
    } catch (ConnectorException e) {
      if (completedScans == 0 || isStopped() || !(e.getCause() instanceof StoreException failure)) {
        throw e;
      }
      listener.waiting(ConnectorException.failed("--to: " + failure.getMessage(), failure));
      if (completedScans == scansBefore
          && Uninterruptibles.awaitUninterruptibly(stopped, STORE_RETRY_DELAY)) {
        throw e;
      }
    }
  }

  private boolean isStopped() {
    return stopped.getCount() == 0;
  }

  /** Stops the export after the current window. */
  public void stop() {
    stopped.countDown();
  }

  private ExportedRankings rankings(ServerConnection connection, Duration retryTimeout) {
    return new ExportedRankings(
        connection, scope.namespace(), scope.where(), retryTimeout, listener::waiting);
  }

  private List<ExportedSeries> run(
      ExportedRankings rankings, @Nullable CorrectionWatch corrections) {
    NamespaceDefinition definition = rankings.definition();
    checkMetrics(definition);
    checkLabels(definition);
    if (corrections != null) {
      corrections.beginScan(definition.getRevision());
    }
    try (ExportTarget target = opener.open(definition)) {
      if (!replaces || completedScans > 0) {
        checkLineage(definition, target.namespaceUids());
        checkNotRecreated(definition, target.deletions());
      }
      Export export = new Export(rankings, target, scope, definition, listener, this::isStopped);
      List<ExportedSeries> all = export.writeAll();
      if (corrections != null) {
        completedScans++;
        listener.caughtUp(all);
        export.follow(corrections);
      }
      return all;
    }
  }

  /**
   * The target may be the last copy of a lost namespace. One window of the lineage is enough,
   * because a replacement leaves the expired and frozen windows of the earlier one.
   */
  private static void checkLineage(NamespaceDefinition definition, Set<Long> exportedUids) {
    if (!exportedUids.isEmpty() && !Lineage.continues(definition, exportedUids)) {
      throw ConnectorException.failed(
          "--to: nothing was exported, because the target holds the export of another namespace named %s, which was deleted or is in another cluster. Export to a new target, or add --replace to overwrite and delete its windows"
              .formatted(definition.getName()));
    }
  }

  /** Only a restore lowers the number of deletions, and an export continues after it. */
  private void checkNotRecreated(NamespaceDefinition definition, Map<String, Integer> exported) {
    for (MetricDefinition metric : definition.getMetricsList()) {
      String name = metric.getName();
      int deletions = definition.getDeletedMetricsOrDefault(name, 0);
      if (scope.hasMetric(name)
          && !metric.hasSlidingWindow()
          && exported.getOrDefault(name, deletions) < deletions) {
        throw ConnectorException.failed(
            "--to: nothing was exported, because the target holds the export of a deleted metric named %s. Export to a new target, select other metrics with --metric, or add --replace to overwrite and delete its windows"
                .formatted(name));
      }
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
    if (definition.getAttributesList().contains(AttributeGrouping.parse(label).name())) {
      return;
    }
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
