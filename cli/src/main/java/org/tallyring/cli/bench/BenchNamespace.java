package org.tallyring.cli.bench;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.tallyring.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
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
    ListNamespacesRequest named = ListNamespacesRequest.newBuilder().addNames(namespace).build();
    Optional<NamespaceDefinition> existing =
        call(connection, stub -> stub.listNamespaces(named)).getNamespacesList().stream()
            .filter(other -> other.getName().equals(namespace))
            .findFirst();
    if (existing.isEmpty()) {
      NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(namespace);
      metrics.forEach(
          metric ->
              definition.addMetrics(
                  MetricDefinition.newBuilder().setName(metric).addAllLabels(labels)));
      CreateNamespaceRequest request =
          CreateNamespaceRequest.newBuilder().setNamespace(definition).build();
      call(connection, stub -> stub.createNamespace(request));
      notes.accept(
          "created namespace " + namespace + " with the metrics " + String.join(", ", metrics));
      return;
    }
    List<String> known =
        existing.get().getMetricsList().stream().map(MetricDefinition::getName).toList();
    for (String metric : metrics) {
      if (!known.contains(metric)) {
        CreateMetricRequest request =
            CreateMetricRequest.newBuilder()
                .setNamespace(namespace)
                .setMetric(MetricDefinition.newBuilder().setName(metric).addAllLabels(labels))
                .build();
        call(connection, stub -> stub.createMetric(request));
        notes.accept("created metric " + metric + " in namespace " + namespace);
      }
    }
  }

  private static <T> T call(
      ServerConnection connection, Function<AdminServiceBlockingStub, T> rpc) {
    return connection.call(AdminServiceGrpc.newBlockingStub(connection.channel()), rpc);
  }
}
