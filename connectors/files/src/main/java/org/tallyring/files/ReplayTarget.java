package org.tallyring.files;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractBlockingStub;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringClient;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import org.tallyring.connection.ServerConnection;
import org.tallyring.connection.Timeouts;
import org.tallyring.files.follow.LogPart;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.namespace.Values;
import org.tallyring.proto.time.DurationText;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.CounterServiceGrpc;
import org.tallyring.proto.v1.CreateMetricRequest;
import org.tallyring.proto.v1.CreateNamespaceRequest;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetSourcePositionsRequest;
import org.tallyring.proto.v1.GetSourcePositionsResponse;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;

/**
 * The cluster and namespace that an import writes to.
 *
 * @param server an aggregator or a shard
 * @param timeouts the timeouts of each attempt
 * @param source the name of the source that the files belong to; null for the default one
 * @param create whether to create a missing namespace and missing metrics
 * @param deadline how long to retry a request
 * @param notes receives notices for the user
 */
public record ReplayTarget(
    HostPort server,
    Timeouts timeouts,
    Login login,
    String namespace,
    @Nullable String source,
    boolean create,
    Duration deadline,
    Consumer<String> notes) {

  /**
   * Records the rows of the checked files.
   *
   * @throws ConnectorException if nothing could be recorded
   */
  public Replay.Totals replay(Replay replay) {
    return replay(replay, () -> {}, /* follows= */ false);
  }

  /**
   * Like {@link #replay(Replay)}, for a followed file, whose reads can block for a long time.
   *
   * @param onAbort called, from any thread, when no more rows are accepted
   */
  public Replay.Totals replay(Replay replay, Runnable onAbort) {
    return replay(replay, onAbort, /* follows= */ true);
  }

  private Replay.Totals replay(Replay replay, Runnable onAbort, boolean follows) {
    try (ServerConnection connection = connection();
        ImportLock lock = lock(replay, connection)) {
      NamespaceDefinition existing = definition(connection);
      SourceCheck check = check(replay, connection, existing, follows);
      LogPositions positions = check == null ? LogPositions.none() : check.positions();
      ImportRetention retention = new ImportRetention(this, connection, Instant.now());
      NewScales scales = replay.newScales();
      NamespaceDefinition.Builder template = NamespaceDefinition.newBuilder();
      PendingMetrics pending =
          new PendingMetrics(missing -> createMetrics(connection, template.build(), missing));
      NamespaceMetrics metrics =
          metrics(replay.plan(), existing, metric -> pending.add(scales.define(metric)));
      // The rotated files of a followed log must be read as they were before the rotation.
      replay.files().settle(metrics, positions, /* detectsMarks= */ !follows);
      if (create
          && !(replay.files().hasOneMetric()
              && replay.plan().fixedMetrics().stream().allMatch(metrics::existed))) {
        replay.files().inspectDeltas(scales, metrics);
      }
      replay.requireMetric(metrics);
      Segment lastAdded = null;
      if (check != null) {
        check.check(metrics);
        if (lock != null && !check.added().isEmpty()) {
          lock.requireUndisturbed(check.added().getFirst().number());
          lastAdded = check.added().getLast();
        }
        check.incomplete().forEach(each -> ReplayUndo.undo(this, replay.plan(), each));
      }
      template.mergeFrom(retention.prepare(replay, existing));
      if (follows && !scales.dependOnRows()) {
        pending.create(pending.names());
      }
      noteUncountedUsers(replay, metrics.distinct());
      try (ClientSink sink =
          new ClientSink(
              this,
              metrics,
              pending::createFor,
              InstantSource.system(),
              replay.rejections()::add,
              onAbort)) {
        if (lock != null && lastAdded != null) {
          sink.whenStored(lastAdded, lock::release);
        } else if (lock != null) {
          lock.release();
        }
        Replay.Totals totals = replay.run(metrics, positions, sink);
        if (totals.failure() == null
            && replay.rejections().count() == 0
            && (totals.recorded() > 0 || !scales.dependOnRows())) {
          pending.create(pending.names());
        } else if (!pending.names().isEmpty()) {
          notes.accept(
              "metrics without a counted row were not created: "
                  + String.join(", ", pending.names()));
        }
        // After a failure the cluster may be unreachable, and the totals must still be reported.
        if (totals.failure() == null) {
          retention.finish(sink.times());
          if (check != null && check.resumesSegments() && !sink.hasRejections()) {
            return totals.withoutDuplicates(check.reportUncounted(history(connection)));
          }
        }
        return totals;
      }
    }
  }

  /** Returns null if the import can add no closed segment. */
  private @Nullable ImportLock lock(Replay replay, ServerConnection connection) {
    if (replay.files().forms().keySet().stream().noneMatch(InputFile::isRegular)) {
      return null;
    }
    var stub = CounterServiceGrpc.newBlockingStub(connection.channel());
    try {
      return new ImportLock(
          namespace,
          request -> callWithRetries(connection, stub, each -> send(each, request)),
          request -> send(stub.withDeadlineAfter(ImportLock.RENEWAL), request),
          notes);
    } catch (ConnectorException e) {
      if (Status.fromThrowable(e).getCode() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      return null;
    }
  }

  /** Returns null if the cluster cannot remember the import. */
  private @Nullable SourceCheck check(
      Replay replay,
      ServerConnection connection,
      @Nullable NamespaceDefinition existing,
      boolean follows) {
    if (source == null
        && replay.files().forms().keySet().stream().noneMatch(InputFile::isRegular)) {
      return null;
    }
    ImportHistory history;
    try {
      history = history(connection);
    } catch (ConnectorException e) {
      if (source != null || Status.fromThrowable(e).getCode() != Status.Code.PERMISSION_DENIED) {
        throw e;
      }
      notes.accept(
          "without the role write:%s, the import is not remembered: it counts again if it is repeated, and cannot be undone"
              .formatted(namespace));
      return null;
    }
    NamespaceDefinition definition =
        Objects.requireNonNullElse(existing, NamespaceDefinition.getDefaultInstance());
    return new SourceCheck(history, replay, definition, follows, notes);
  }

  private void noteUncountedUsers(Replay replay, Set<String> distinct) {
    String metric = String.join(", ", replay.plan().fixedMetrics());
    boolean counted =
        replay.files().hasOneMetric()
            ? replay.plan().fixedMetrics().stream().anyMatch(distinct::contains)
            : !distinct.isEmpty();
    if (replay.plan().columns().user() != null && !counted) {
      notes.accept(
          "--user has no effect on counts: "
              + (replay.files().hasOneMetric()
                  ? "metric " + metric + " counts"
                  : "all metrics of " + namespace + " count")
              + " events, not users. To count users, run `tally metric create NAME --namespace "
              + namespace
              + " --strategy distinct` and replay with --metric NAME");
    }
  }

  /**
   * Returns the first of a log's rotated files that an import has started. Older files predate the
   * source.
   *
   * @param begun the parts that an import has started, which the cluster may no longer know; the
   *     parts that it knows are added
   * @return null if there is none
   */
  public @Nullable Path firstStarted(List<Path> earlier, Set<String> begun) {
    if (source == null || earlier.isEmpty()) {
      return null;
    }
    try (ServerConnection connection = connection()) {
      history(connection).all().stream()
          .filter(each -> each.source().equals(source))
          .forEach(each -> begun.add(each.identity().getFile()));
    }
    for (Path path : earlier) {
      byte[] head = InputFile.of(path.toString(), InputStream.nullInputStream()).head();
      if (!LogPart.findAll(begun, head).isEmpty()) {
        return path;
      }
    }
    return null;
  }

  /** Queries the earlier imports. */
  ImportHistory history(ServerConnection connection) {
    GetSourcePositionsRequest request =
        GetSourcePositionsRequest.newBuilder()
            .setNamespace(namespace)
            .setSource(Objects.requireNonNullElse(source, ImportHistory.DEFAULT_SOURCE))
            .setAllSources(true)
            .setAbridged(true)
            .build();
    var stub = CounterServiceGrpc.newBlockingStub(connection.channel());
    return new ImportHistory(
        source, callWithRetries(connection, stub, each -> send(each, request)).getPositionsList());
  }

  private static GetSourcePositionsResponse send(
      CounterServiceGrpc.CounterServiceBlockingStub stub, GetSourcePositionsRequest request) {
    try {
      return stub.getSourcePositions(request);
    } catch (StatusRuntimeException failure) {
      if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND) {
        return GetSourcePositionsResponse.getDefaultInstance();
      }
      throw failure;
    }
  }

  public ServerConnection connection() {
    return ServerConnection.to(server, timeouts, login);
  }

  public TallyringClient.Builder client() {
    return login
        .applyTo(TallyringClient.builder())
        .servers(server.toString())
        .namespace(namespace)
        .deadline(deadline);
  }

  /** The namespace; null if it does not exist. */
  @Nullable NamespaceDefinition definition(ServerConnection connection) {
    ListNamespacesRequest named = ListNamespacesRequest.newBuilder().addNames(namespace).build();
    return callWithRetries(connection, stub -> stub.listNamespaces(named))
        .getNamespacesList()
        .stream()
        .filter(other -> other.getName().equals(namespace))
        .findFirst()
        .orElse(null);
  }

  /** Loads the namespace's metrics. With {@code create}, missing ones are created on demand. */
  NamespaceMetrics metrics(ServerConnection connection, ReplayPlan plan) {
    NewScales scales = new NewScales(plan, notes);
    return metrics(
        plan,
        definition(connection),
        name -> {
          MetricDefinition metric = scales.define(name);
          createMetrics(connection, NamespaceDefinition.getDefaultInstance(), List.of(metric));
          return metric;
        });
  }

  private NamespaceMetrics metrics(
      ReplayPlan plan, @Nullable NamespaceDefinition existing, NamespaceMetrics.Creator creator) {
    if (existing == null && !create) {
      throw ConnectorException.failed(
          "namespace "
              + namespace
              + " does not exist; create it with `tally namespace create`, or add --create");
    }
    return new NamespaceMetrics(
        Objects.requireNonNullElse(existing, NamespaceDefinition.getDefaultInstance()),
        plan.requiredLabels(),
        create ? creator : null);
  }

  /** Creates a missing namespace together with the metrics, so that it gets no default metric. */
  private void createMetrics(
      ServerConnection connection, NamespaceDefinition template, List<MetricDefinition> metrics) {
    CreateNamespaceRequest request =
        CreateNamespaceRequest.newBuilder()
            .setNamespace(template.toBuilder().setName(namespace).addAllMetrics(metrics))
            .build();
    Optional<NamespaceDefinition> created =
        definition(connection) == null
            ? callWithRetries(connection, stub -> createIfAbsent(stub, request))
            : Optional.empty();
    for (MetricDefinition metric : metrics) {
      MetricDefinition stored =
          created
              .flatMap(all -> Namespaces.metric(all, metric.getName()))
              .orElseGet(() -> createMetric(connection, metric));
      if (stored.getScale() != metric.getScale()
          || stored.getRound() != metric.getRound()
          || Values.areKeptBy(stored) != Values.areKeptBy(metric)) {
        throw ConnectorException.failed(
            "another process has just created metric "
                + metric.getName()
                + " with another definition. Run the command again");
      }
    }
  }

  /** Returns empty if another process has concurrently created the namespace with other metrics. */
  private static Optional<NamespaceDefinition> createIfAbsent(
      AdminServiceGrpc.AdminServiceBlockingStub stub, CreateNamespaceRequest request) {
    try {
      return Optional.of(stub.createNamespace(request).getNamespace());
    } catch (StatusRuntimeException failure) {
      if (Errors.reasonOf(failure) == ErrorReason.ERROR_REASON_NAMESPACE_EXISTS) {
        return Optional.empty();
      }
      throw failure;
    }
  }

  private MetricDefinition createMetric(ServerConnection connection, MetricDefinition metric) {
    CreateMetricRequest request =
        CreateMetricRequest.newBuilder().setNamespace(namespace).setMetric(metric).build();
    return Namespaces.metric(
            callWithRetries(connection, stub -> stub.createMetric(request)).getNamespace(),
            metric.getName())
        .orElseThrow();
  }

  private <T> T callWithRetries(
      ServerConnection connection, Function<AdminServiceGrpc.AdminServiceBlockingStub, T> rpc) {
    return callWithRetries(connection, connection.adminStub(), rpc);
  }

  private <S extends AbstractBlockingStub<S>, T> T callWithRetries(
      ServerConnection connection, S stub, Function<S, T> rpc) {
    return connection.callWithin(
        deadline,
        stub,
        rpc,
        failure ->
            notes.accept(
                failure.getMessage() + " (retrying for " + DurationText.format(deadline) + ")"));
  }
}
