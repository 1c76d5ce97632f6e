package org.tallyring.export.archive;

import org.tallyring.connection.ConnectorException;
import org.tallyring.files.ReplayTarget;
import org.tallyring.proto.namespace.MetricFields;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Makes the target of a replay fit an archive's rows. */
record TargetDefinition(ArchiveCalls cluster, ReplayTarget target) {

  /** Creates what the target lacks, or fails before anything is counted. */
  NamespaceDefinition prepare(NamespaceDefinition archived, boolean isComplete) {
    NamespaceDefinition.Builder wanted =
        archived.toBuilder().setName(target.namespace()).clearLimits().clearKeyTtlMillis();
    for (MetricDefinition.Builder metric : wanted.getMetricsBuilderList()) {
      // It may have been exact once, and an approximation rejects negative deltas.
      if (metric.hasHeavyHitters() || metric.hasMorris()) {
        metric.clearStrategy();
      }
      // Without its earlier counts, a key would fall below the minimum.
      if (metric.hasMinimum() && !isComplete) {
        metric.clearMinimum();
        target
            .notes()
            .accept(
                "--create gives metric %s no minimum, because the archive may be incomplete"
                    .formatted(metric.getName()));
      }
    }
    if (archived.getAttributesCount() > 0) {
      target.notes().accept("an archive has no attributes of keys; import the catalog again");
    }
    NamespaceDefinition existing =
        cluster
            .findDefinition(target.namespace())
            .orElseGet(() -> {
              requireCreate("namespace " + target.namespace());
              return cluster
                  .call(admin ->
                      admin.createNamespace(
                          CreateNamespaceRequest.newBuilder().setNamespace(wanted).build()))
                  .getNamespace();
            });
    for (MetricDefinition metric : wanted.getMetricsList()) {
      if (Namespaces.metric(existing, metric.getName()).isEmpty()) {
        requireCreate("metric " + metric.getName());
        existing =
            cluster
                .call(admin ->
                    admin.createMetric(
                        CreateMetricRequest.newBuilder()
                            .setNamespace(target.namespace())
                            .setMetric(metric)
                            .build()))
                .getNamespace();
      }
      MetricDefinition found = Namespaces.metric(existing, metric.getName()).orElseThrow();
      if ((found.getScale() < metric.getScale() && found.getRoundValue() == 0)
          || (metric.getSampled() && !found.getSampled())
          || Values.areKeptBy(metric) != Values.areKeptBy(found)) {
        throw ConnectorException.failed(
            "metric %s of namespace %s cannot take the archive's increments, which are of `%s`. Delete it, or replay into a new namespace with --create"
                .formatted(metric.getName(), target.namespace(), MetricFields.summary(metric)));
      }
      for (String label : metric.getLabelsList()) {
        if (!found.getLabelsList().contains(label)) {
          requireCreate("label " + label + " of metric " + metric.getName());
          AddLabelRequest request =
              AddLabelRequest.newBuilder()
                  .setNamespace(target.namespace())
                  .setMetric(metric.getName())
                  .setLabel(label)
                  .build();
          cluster.call(admin -> admin.addLabel(request));
        }
      }
    }
    return existing;
  }

  private void requireCreate(String missing) {
    if (!target.create()) {
      throw ConnectorException.failed(
          missing + " does not exist; --create adds it as the archive defines it");
    }
  }
}
