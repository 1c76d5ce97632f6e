package org.tallyring.client;

import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.tallyring.proto.namespace.AttributeRules;
import org.tallyring.proto.namespace.KeyDeletions;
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
import org.tallyring.proto.v1.ListIncidentsRequest;
import org.tallyring.proto.v1.ListIncidentsResponse;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.TestWebhookRequest;
import org.tallyring.proto.v1.TestWebhookResponse;
import org.tallyring.proto.v1.TimeZone;
import org.tallyring.proto.v1.UpdateNamespaceRequest;
import org.tallyring.topology.name.NameRules;

/**
 * Manages the namespaces and metrics of the cluster, including namespaces other than the client's.
 * Thread-safe.
 */
public final class Namespaces {

  private final Reader reader;

  Namespaces(Reader reader) {
    this.reader = reader;
  }

  /**
   * Creates a namespace with exact metrics. It accepts increments when this method returns. The
   * call is idempotent: it has no effect if the namespace exists and has at least these metrics.
   * Use {@link #createMetric} to add metrics.
   *
   * @param metrics the metric names, at least one
   * @throws TallyringException if a name is invalid (BAD_NAME), there is no metric (BAD_SIZE), the
   *     namespace exists with a different definition (NAMESPACE_EXISTS), or no response arrives
   *     before the deadline
   */
  public void create(String name, List<String> metrics) {
    create(name, metrics, TimeZone.getDefaultInstance());
  }

  /**
   * As {@link #create(String, List)}, with hours, days and months in a time zone, for example
   * {@code Asia/Kolkata}.
   *
   * @throws TallyringException also if the cluster does not know the zone (BAD_PARAMETER), or the
   *     namespace exists with another one (NAMESPACE_EXISTS)
   */
  public void create(String name, List<String> metrics, ZoneId timeZone) {
    create(name, metrics, TimeZone.newBuilder().setName(timeZone.getId()).build());
  }

  /**
   * Adds an exact metric to a namespace. It accepts increments when this method returns. The call
   * has no effect if the metric exists with the same labels, so an application can make it at every
   * start.
   *
   * @param labels the labels to filter and group by, such as "country"; at most 4. An existing
   *     metric may have more labels after these
   * @throws TallyringException if a name is invalid (BAD_NAME, BAD_LABEL), the namespace does not
   *     exist (NAMESPACE_NOT_FOUND), the metric exists with another strategy or other labels
   *     (METRIC_EXISTS), or no response arrives before the deadline
   */
  public void createMetric(String namespace, String metric, String... labels) {
    createMetric(namespace, metric, MetricOptions.defaults().labels(labels));
  }

  /**
   * As {@link #createMetric(String, String, String...)}, with a scale or a minimum.
   *
   * @throws TallyringException also if an option is out of bounds (BAD_PARAMETER), or the metric
   *     exists with another scale or minimum (METRIC_EXISTS)
   */
  public void createMetric(String namespace, String metric, MetricOptions options) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
    Arguments.checkMetric(metric);
    CreateMetricRequest request =
        CreateMetricRequest.newBuilder()
            .setNamespace(namespace)
            .setMetric(options.toProto(metric))
            .build();
    reader.send(
        new ReadRequest<>(
            "create_metric",
            null,
            ReadRequest.calling(AdminServiceGrpc::newStub, AdminServiceStub::createMetric, request),
            CreateMetricResponse::getNamespace));
  }

  /**
   * Changes the settings of a namespace.
   *
   * @throws TallyringException if a value is out of bounds (BAD_PARAMETER)
   */
  public void update(NamespaceUpdate update) {
    UpdateNamespaceRequest request = update.toProto();
    NamespaceDefinition updated =
        call("update_namespace", AdminServiceStub::updateNamespace, request).getNamespace();
    Arguments.reject(
        ErrorReason.ERROR_REASON_UPGRADE_REQUIRED, AttributeRules.ignored(request, updated));
  }

  /** Adds a label to a metric, unless it exists. Earlier increments have the value "none". */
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
   * @return the number of keys that existed
   */
  public long deleteKeys(String namespace, String... keys) {
    return deleteKeys(
        namespace,
        DeleteKeysRequest.newBuilder().addAllKeys(Stream.of(keys).map(Arguments::key).toList()));
  }

  /**
   * Deletes 1 to 100 keys from the windows, labels and totals of one metric.
   *
   * @return the number of these keys that the namespace has
   */
  public long deleteKeysFromMetric(String namespace, String metric, String... keys) {
    return deleteFrom(
        namespace,
        metric,
        DeleteKeysRequest.newBuilder().addAllKeys(Stream.of(keys).map(Arguments::key).toList()));
  }

  /** As {@link #deleteKeysFromMetric}, for all keys that start with a prefix. */
  public long deletePrefixFromMetric(String namespace, String metric, String prefix) {
    return deleteFrom(
        namespace, metric, DeleteKeysRequest.newBuilder().setPrefix(Arguments.key(prefix)));
  }

  private long deleteFrom(String namespace, String metric, DeleteKeysRequest.Builder keys) {
    DeleteKeysResponse deleted =
        call(
            "delete_metric_keys",
            AdminServiceStub::deleteMetricKeys,
            KeyDeletions.from(metric, keys.setNamespace(checked(namespace)).build()));
    return deleted.getKeys();
  }

  /** Deletes all keys that start with a prefix, and returns their number. */
  public long deleteKeysWithPrefix(String namespace, String prefix) {
    return deleteKeys(namespace, DeleteKeysRequest.newBuilder().setPrefix(Arguments.key(prefix)));
  }

  /** The number of keys that {@link #deleteKeysWithPrefix} would delete. */
  public long countKeysWithPrefix(String namespace, String prefix) {
    return deleteKeys(
        namespace, DeleteKeysRequest.newBuilder().setPrefix(Arguments.key(prefix)).setDryRun(true));
  }

  private long deleteKeys(String namespace, DeleteKeysRequest.Builder request) {
    DeleteKeysResponse deleted =
        call(
            "delete_keys",
            AdminServiceStub::deleteKeys,
            request.setNamespace(checked(namespace)).build());
    return deleted.getKeys();
  }

  /**
   * Lists the threshold rules that have fired and not recovered: the latest 1,000, latest first.
   *
   * @throws TallyringException if a range stays unavailable until the deadline
   */
  public List<Incident> incidents(String namespace) {
    ListIncidentsResponse listed =
        call(
            "list_incidents",
            AdminServiceStub::listIncidents,
            ListIncidentsRequest.newBuilder().setNamespace(checked(namespace)).build());
    return listed.getIncidentsList().stream().map(Incident::of).toList();
  }

  /**
   * Sends a test message to a webhook.
   *
   * @return the reason why it was not delivered; empty if the receiver accepted it
   * @throws TallyringException if the webhook does not exist (BAD_WEBHOOK)
   */
  public Optional<String> testWebhook(String namespace, String webhook) {
    TestWebhookResponse tested =
        call(
            "test_webhook",
            AdminServiceStub::testWebhook,
            TestWebhookRequest.newBuilder()
                .setNamespace(checked(namespace))
                .setName(webhook)
                .build());
    return tested.getDelivered() ? Optional.empty() : Optional.of(tested.getFailure());
  }

  private static String checked(String namespace) {
    Arguments.reject(
        ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", namespace));
    return namespace;
  }

  <Q, R> R call(String name, ReadRequest.Method<AdminServiceStub, Q, R> method, Q request) {
    return reader.change(
        new ReadRequest<R, R>(
            name,
            null,
            ReadRequest.calling(AdminServiceGrpc::newStub, method, request),
            response -> response));
  }

  private void create(String name, List<String> metrics, TimeZone timeZone) {
    Arguments.reject(ErrorReason.ERROR_REASON_BAD_NAME, NameRules.violation("namespace", name));
    if (metrics.isEmpty()) {
      Arguments.reject(ErrorReason.ERROR_REASON_BAD_SIZE, "metrics: none (expected: at least one)");
    }
    NamespaceDefinition.Builder definition = NamespaceDefinition.newBuilder().setName(name);
    for (String metric : metrics) {
      Arguments.checkMetric(metric);
      definition.addMetrics(MetricDefinition.newBuilder().setName(metric));
    }
    if (!timeZone.getName().isEmpty()) {
      definition.setTimeZone(timeZone);
    }
    CreateNamespaceRequest request =
        CreateNamespaceRequest.newBuilder().setNamespace(definition).build();
    reader.send(
        new ReadRequest<>(
            "create_namespace",
            null,
            ReadRequest.calling(
                AdminServiceGrpc::newStub, AdminServiceStub::createNamespace, request),
            CreateNamespaceResponse::getNamespace));
  }
}
