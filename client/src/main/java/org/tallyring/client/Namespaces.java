package org.tallyring.client;

import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.proto.v1.AddLabelRequest;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.AdminServiceGrpc.AdminServiceStub;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateMetricResponse;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.CreateNamespaceResponse;
import org.tallyring.proto.v1.DeleteKeysRequest;
import org.tallyring.proto.v1.DeleteKeysResponse;
import org.tallyring.proto.v1.DeleteMetricRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.topology.name.NameRules;

/** The namespaces of the cluster, whichever the client records for. Thread-safe. */
public final class Namespaces {

  private final Reader reader;

  Namespaces(Reader reader) {
    this.reader = reader;
  }

  /**
   * Creates a namespace whose metrics count exactly. It can be recorded to when this returns. If it
   * exists with these metrics, and maybe others, nothing changes. {@link #createMetric} gives it
   * further ones.
   *
   * @param metrics at least one
   * @throws TallyringException if a name is not valid (BAD_NAME), there is no metric (BAD_SIZE),
   *     the name has another definition (NAMESPACE_EXISTS), or there is no answer before the
   *     deadline
   */
  public void create(String name, List<String> metrics) {
    create(name, metrics, TimeZone.getDefaultInstance());
  }

  /**
   * As {@link #create(String, List)}, with hours, days and months that begin where those of a time
   * zone do, for example {@code Asia/Kolkata}.
   *
   * @throws TallyringException also if the cluster does not know the zone (BAD_PARAMETER) or the
   *     namespace has another one (NAMESPACE_EXISTS)
   */
  public void create(String name, List<String> metrics, ZoneId timeZone) {
    create(name, metrics, TimeZone.newBuilder().setName(timeZone.getId()).build());
  }

  /**
   * Gives a namespace another metric, which counts exactly. It can be recorded to when this
   * returns. If the metric exists with the same labels, nothing changes, so a program can ask for
   * what it needs whenever it starts.
   *
   * @param labels what its counts can be broken down by, such as "country"; at most four. An
   *     existing metric may have more, after these
   * @throws TallyringException if a name is not valid (BAD_NAME, BAD_LABEL), there is no such
   *     namespace (NAMESPACE_NOT_FOUND), the metric counts in another way or has other labels
   *     (NAMESPACE_EXISTS), or there is no answer before the deadline
   */
  public void createMetric(String namespace, String metric, String... labels) {
    createMetric(namespace, metric, MetricOptions.defaults().labels(labels));
  }

  /**
   * As {@link #createMetric(String, String, String...)}, with a scale or a minimum.
   *
   * @throws TallyringException also if an option is out of bounds or some shard is too old for it
   *     (BAD_PARAMETER), or the metric exists with another scale or minimum (NAMESPACE_EXISTS)
   */
  public void createMetric(String namespace, String metric, MetricOptions options) {
    Refusals.refuse(ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
    Refusals.checkMetric(metric);
    CreateMetricRequest request =
        CreateMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(options.toProto(metric))
            .build();
    reader.ask(
        new Question<>(
            "create_metric",
            null,
            Question.calling(AdminServiceGrpc::newStub, AdminServiceStub::createMetric, request),
            CreateMetricResponse::getNamespace));
  }

  /**
   * Changes the settings of a namespace.
   *
   * @throws TallyringException if a value is out of bounds (BAD_PARAMETER)
   */
  public void update(NamespaceUpdate update) {
    call("update_namespace", AdminServiceStub::updateNamespace, update.toProto());
  }

  /** Adds a label to a metric, unless it has it. Earlier increments have the value "none". */
  public void addLabel(String namespace, String metric, String label) {
    call(
        "add_label",
        AdminServiceStub::addLabel,
        AddLabelRequest.newBuilder()
            .setNamespace(checked(namespace))
            .setMetric(metric)
            .setLabel(label)
            .build());
  }

  /**
   * Deletes a metric with all its counts.
   *
   * @throws TallyringException if it is the last one, or a threshold rule uses it (METRIC_IN_USE)
   */
  public void deleteMetric(String namespace, String metric) {
    call(
        "delete_metric",
        AdminServiceStub::deleteMetric,
        DeleteMetricRequest.newBuilder()
            .setNamespace(checked(namespace))
            .setMetric(metric)
            .build());
  }

  /**
   * Deletes 1 to 100 keys from all metrics, windows, labels and totals.
   *
   * @return the number of those that existed
   */
  public long deleteKeys(String namespace, String... keys) {
    return deleteKeys(
        namespace,
        DeleteKeysRequest.newBuilder().addAllKeys(Stream.of(keys).map(Refusals::key).toList()));
  }

  /** Deletes all keys that start with a prefix, and returns their number. */
  public long deleteKeysWithPrefix(String namespace, String prefix) {
    return deleteKeys(namespace, DeleteKeysRequest.newBuilder().setPrefix(Refusals.key(prefix)));
  }

  /** The number of keys that {@link #deleteKeysWithPrefix} would delete. */
  public long countKeysWithPrefix(String namespace, String prefix) {
    return deleteKeys(
        namespace, DeleteKeysRequest.newBuilder().setPrefix(Refusals.key(prefix)).setDryRun(true));
  }

  private long deleteKeys(String namespace, DeleteKeysRequest.Builder request) {
    DeleteKeysResponse deleted =
        call(
            "delete_keys",
            AdminServiceStub::deleteKeys,
            request.setNamespace(checked(namespace)).build());
    return deleted.getKeys();
  }

  private static String checked(String namespace) {
    Refusals.refuse(ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
    return namespace;
  }

  <Q, R> R call(String name, Question.Method<AdminServiceStub, Q, R> method, Q request) {
    return reader.ask(
        new Question<R, R>(
            name,
            null,
            Question.calling(AdminServiceGrpc::newStub, method, request),
            response -> response));
  }

  private void create(String name, List<String> metrics, TimeZone timeZone) {
    Refusals.refuse(ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", name));
    if (metrics.isEmpty()) {
      Refusals.refuse(ErrorReason.ERROR_REASON_BAD_SIZE, "metrics: none (expected: at least one)");
    }
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(name);
    for (String metric : metrics) {
      Refusals.checkMetric(metric);
      definition.addMetrics(MetricDefinition.newBuilder().setName(metric));
    }
    if (!timeZone.getName().isEmpty()) {
      definition.setTimeZone(timeZone);
    }
    CreateNamespaceRequest request =
        CreateNamespaceRequest.newBuilder().setNamespace(definition).build();
    reader.ask(
        new Question<>(
            "create_namespace",
            null,
            Question.calling(AdminServiceGrpc::newStub, AdminServiceStub::createNamespace, request),
            CreateNamespaceResponse::getNamespace));
  }
}
