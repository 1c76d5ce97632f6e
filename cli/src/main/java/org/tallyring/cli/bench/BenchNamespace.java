package org.tallyring.cli.bench;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.tallyring.cli.console.CliException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/** Prepares the namespace that a benchmark writes to. */
final class BenchNamespace {

  private BenchNamespace() {}

  /**
   * Creates the namespace and the metrics if they are missing.
   *
   * @param labels the labels of newly created metrics
   * @param notes receives a message for each creation
   * @throws CliException if a request fails
   */
  static void ensure(
      ServerConnection connection,
      String namespace,
      List<String> metrics,
      List<String> labels,
      Consumer<String> notes) {
    List<MetricDefinition> wanted =
        metrics.stream()
            .map(name -> MetricDefinition.newBuilder().setName(name).addAllLabels(labels).build())
            .toList();
    ListNamespacesRequest named = ListNamespacesRequest.newBuilder().addNames(namespace).build();
    Optional<NamespaceDefinition> existing =
        connection.admin(stub -> stub.listNamespaces(named)).getNamespacesList().stream()
            .filter(other -> other.getName().equals(namespace))
            .findFirst();
    if (existing.isEmpty()) {
      CreateNamespaceRequest request =
          CreateNamespaceRequest.newBuilder()
              .setNamespace(
                  NamespaceDefinition.newBuilder().setName(namespace).addAllMetrics(wanted))
              .build();
      connection.admin(stub -> stub.createNamespace(request));
      notes.accept(
          "created namespace " + namespace + " with the metrics " + String.join(", ", metrics));
      return;
    }
    for (MetricDefinition metric : wanted) {
      if (Namespaces.metric(existing.get(), metric.getName()).isEmpty()) {
        CreateMetricRequest request =
            CreateMetricRequest.newBuilder().setNamespace(namespace).setMetric(metric).build();
        connection.admin(stub -> stub.createMetric(request));
        notes.accept("created metric " + metric.getName() + " in namespace " + namespace);
      }
    }
  }
}
