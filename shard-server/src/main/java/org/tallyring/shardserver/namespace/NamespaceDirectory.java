package org.tallyring.shardserver.namespace;

import static org.tallyring.rpc.call.Blocking.await;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.MetricDefinition;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.shardserver.coordination.ClusterWatch;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.coordination.NamespaceStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.peer.Calls;
import org.tallyring.topology.name.NameRules;
import org.tallyring.topology.window.BucketWidth;

/**
 * Looks up namespaces and metrics by name. On a miss in the latest cluster view it reads the store,
 * so it also finds definitions that were just created through another shard.
 */
public final class NamespaceDirectory {

  /** How long a listing waits for ZooKeeper, so that operators still get one during an outage. */
  private static final Duration CONFIRM_TIMEOUT = Duration.ofMillis(500);

  private static final Duration REQUIRED_CONFIRM_TIMEOUT = Duration.ofSeconds(5);

  private final ClusterWatch watch;
  private final NamespaceStore store;

  /** Caches the last namespace, because a producer's batches all name the same one. */
  private volatile Metrics last = Metrics.of(NamespaceDefinition.getDefaultInstance());

  public NamespaceDirectory(ClusterWatch watch, NamespaceStore store) {
    this.watch = watch;
    this.store = store;
  }

  /**
   * Returns a definition that is recent enough to include the metrics, if they exist. The caller
   * must check whether they do.
   *
   * @param name empty means "default"
   * @return fails with NAMESPACE_NOT_FOUND, BAD_NAME or, if the store is unreachable, NO_SESSION
   */
  public CompletableFuture<NamespaceDefinition> find(String name, Collection<String> metrics) {
    String wanted = name.isEmpty() ? Namespaces.DEFAULT : name;

    @Nullable NamespaceDefinition seen = watch.view().namespaces().get(wanted);
    if (seen != null && metricsOf(seen).containsAll(metrics)) {
      return CompletableFuture.completedFuture(seen);
    }
    return readStored(wanted);
  }

  /**
   * Blocks for all definitions, with every change that was acknowledged before the call.
   *
   * @param required whether to fail if the store does not confirm that, and not return the view
   */
  public NamespaceCatalog latest(boolean required) {
    try {
      return await(watch.confirmedView(required ? REQUIRED_CONFIRM_TIMEOUT : CONFIRM_TIMEOUT))
          .namespaces();
    } catch (CoordinationException unconfirmed) {
      if (required) {
        throw unconfirmed;
      }
      return watch.view().namespaces();
    }
  }

  /**
   * Looks a name up in the {@link #latest} definitions. Blocks, and throws what {@link #find} does.
   */
  public NamespaceDefinition findLatest(String name) {
    NamespaceDefinition found =
        latest(/* required= */ false).get(name.isEmpty() ? Namespaces.DEFAULT : name);
    return found == null ? findStored(name) : found;
  }

  /**
   * Returns the definition that a caller expects. Reads the store only if the one seen is another.
   *
   * @return fails with SNAPSHOT_CONFLICT if the stored one is another too
   */
  public CompletableFuture<NamespaceDefinition> expect(
      NamespaceDefinition seen, Predicate<NamespaceDefinition> expected) {
    if (expected.test(seen)) {
      return CompletableFuture.completedFuture(seen);
    }
    return readStored(seen.getName())
        .thenApply(stored -> {
          if (!expected.test(stored)) {
            throw Errors.of(
                Code.ABORTED,
                ErrorReason.ERROR_REASON_SNAPSHOT_CONFLICT,
                "namespace " + seen.getName() + " was modified concurrently. Retry");
          }
          return stored;
        });
  }

  /** As {@link #findLatest}, but always reads the store. */
  public NamespaceDefinition findStored(String name) {
    return await(readStored(name.isEmpty() ? Namespaces.DEFAULT : name));
  }

  private CompletableFuture<NamespaceDefinition> readStored(String name) {
    String violation = NameRules.violation("namespace", name);
    if (violation != null) {
      return CompletableFuture.failedFuture(
          Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "namespace", violation));
    }
    return Calls.mapStoreFailure(store.read(name))
        .thenApply(stored -> existing(name, stored).value());
  }

  /** Throws if the store has no definition of a name. */
  static Versioned<NamespaceDefinition> existing(
      String name, Versioned<NamespaceDefinition> stored) {
    if (stored.version() == Versioned.ABSENT) {
      throw namespaceNotFound(name);
    }
    return stored;
  }

  /** Whether {@link #find} would complete immediately from the latest view. */
  public boolean isKnown(String name, Collection<String> metrics) {
    @Nullable NamespaceDefinition seen =
        watch.view().namespaces().get(name.isEmpty() ? Namespaces.DEFAULT : name);
    return seen != null && metricsOf(seen).containsAll(metrics);
  }

  /** Like {@link #find}, but also fails with METRIC_NOT_FOUND. */
  public CompletableFuture<NamespaceDefinition> findWithMetric(String name, String metric) {
    return find(name, Set.of(metric))
        .thenApply(namespace -> {
          if (!metricsOf(namespace).contains(metric)) {
            throw metricNotFound(namespace, metric);
          }
          return namespace;
        });
  }

  /** The base resolution of an existing metric, in the namespace's calendar. */
  public static BucketWidth bucketWidth(NamespaceDefinition namespace, String metric) {
    return Namespaces.metric(namespace, metric)
        .map(Namespaces::bucketWidth)
        .orElseThrow()
        .in(Namespaces.calendar(namespace));
  }

  /** The names of a namespace's metrics. */
  private record Metrics(NamespaceDefinition namespace, Set<String> names) {

    static Metrics of(NamespaceDefinition namespace) {
      return new Metrics(
          namespace,
          namespace.getMetricsList().stream()
              .map(MetricDefinition::getName)
              .collect(Collectors.toUnmodifiableSet()));
    }
  }

  @SuppressWarnings("ReferenceEquality") // Views reuse the object until it changes.
  private Set<String> metricsOf(NamespaceDefinition namespace) {
    Metrics known = last;
    if (known.namespace() != namespace) {
      known = Metrics.of(namespace);
      last = known;
    }
    return known.names();
  }

  public static StatusRuntimeException namespaceNotFound(String name) {
    return Errors.of(
        Code.NOT_FOUND,
        ErrorReason.ERROR_REASON_NAMESPACE_NOT_FOUND,
        "namespace " + name + " does not exist. Create it first");
  }

  static StatusRuntimeException metricNotFound(NamespaceDefinition namespace, String metric) {
    return MetricErrors.notFound(metric, namespace.getMetricsList().stream());
  }
}
