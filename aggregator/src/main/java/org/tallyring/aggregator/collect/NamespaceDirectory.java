package org.tallyring.aggregator.collect;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.MetricErrors;
import org.tallyring.proto.namespace.Namespaces;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceRequest;
import org.tallyring.proto.v1.ListNamespacesRequest;
import org.tallyring.proto.v1.ListNamespacesResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.topology.name.NameRules;

/**
 * Caches the namespace definitions, which it reads from the shards. Thread-safe.
 *
 * <p>While it is in use, all definitions are reloaded every second, which detects deletions. The
 * first lookup after an idle period waits for a reload. A cache miss is fetched immediately, so
 * that a new namespace or metric is usable at once.
 */
public final class NamespaceDirectory implements AutoCloseable {

  private static final Duration REFRESH_PERIOD = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long a lookup waits for a reload, so that a hung shard does not block queries. */
  static final Duration MAX_RELOAD_WAIT = Duration.ofMillis(250);

  private final ShardCalls calls;
  private final EventLoop loop;
  private volatile Map<String, NamespaceDefinition> definitions = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** Whether there was a lookup in this refresh period. */
  private volatile boolean used;

  /** Whether a refresh was skipped for lack of lookups, so that the definitions may be stale. */
  private volatile boolean idle;

  /** Completes when the reload ends or exceeds its wait limit; null if none is in flight. */
  private @Nullable CompletableFuture<Void> pendingReload;

  public NamespaceDirectory(ShardCalls calls, EventLoop loop) {
    this.calls = calls;
    this.loop = loop;
  }

  /** Starts the periodic refresh. Call it once. */
  public void start() {
    used = true;
    loop.execute(this::refresh);
  }

  /** Stops the periodic refresh. */
  @Override
  public void close() {
    closed = true;
  }

  /**
   * Returns the definition of a namespace, after checking that it has the metric.
   *
   * @param namespace empty for {@link Namespaces#DEFAULT}
   * @param metric empty for the namespace's first metric
   * @return fails with NOT_FOUND if either does not exist, and with INVALID_ARGUMENT if a name is
   *     invalid
   */
  public CompletableFuture<NamespaceDefinition> resolve(String namespace, String metric) {
    used = true;
    return idle
        ? reloadAll().thenCompose(done -> resolveCached(namespace, metric))
        : resolveCached(namespace, metric);
  }

  private CompletableFuture<NamespaceDefinition> resolveCached(String namespace, String metric) {
    String name = namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
    NamespaceDefinition known = definitions.get(name);
    if (known != null && hasMetric(known, metric)) {
      return CompletableFuture.completedFuture(known);
    }
    String violation = NameRules.violation("namespace", name);
    if (violation != null) {
      return CompletableFuture.failedFuture(
          Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "namespace", violation));
    }
    violation = metric.isEmpty() ? null : NameRules.violation("metric", metric);
    if (violation != null) {
      return CompletableFuture.failedFuture(
          Errors.invalid(ErrorReason.ERROR_REASON_BAD_NAME, "metric", violation));
    }
    return reload(name)
        .thenApply(
            definition -> {
              if (!hasMetric(definition, metric)) {
                throw MetricErrors.notFound(metric, definition.getMetricsList().stream());
              }
              return definition;
            });
  }

  /** Reads a definition from a shard, bypassing the cache, and caches it. */
  public CompletableFuture<NamespaceDefinition> reload(String name) {
    return calls
        .toAny(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(name).build(),
            TIMEOUT,
            ShardCalls.Retry.SAFE)
        .thenApply(
            response -> {
              put(response.getNamespace());
              return response.getNamespace();
            });
  }

  /**
   * Returns the cached definition, or one with only a name if the namespace has been deleted since
   * it was resolved.
   *
   * @param namespace empty for {@link Namespaces#DEFAULT}
   */
  public NamespaceDefinition known(String namespace) {
    String name = namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
    return definitions.getOrDefault(name, NamespaceDefinition.newBuilder().setName(name).build());
  }

  /** Caches a definition that a shard has just returned. */
  public void put(NamespaceDefinition definition) {
    definitions.put(definition.getName(), definition);
  }

  /** Evicts a definition. */
  public void remove(String name) {
    definitions.remove(name);
  }

  private void refresh() {
    if (closed) {
      return;
    }
    loop.schedule(this::refresh, REFRESH_PERIOD);
    if (used) {
      used = false;
      var unused = reloadAll();
    } else {
      idle = true;
    }
  }

  /** Reloads all definitions. Concurrent callers share one call. The future never fails. */
  private CompletableFuture<Void> reloadAll() {
    CompletableFuture<Void> reloaded = new CompletableFuture<>();
    synchronized (this) {
      if (pendingReload != null) {
        return pendingReload;
      }
      pendingReload = reloaded;
    }
    loop.schedule(() -> reloaded.complete(null), MAX_RELOAD_WAIT);
    calls
        .toAny(
            AdminServiceGrpc.getListNamespacesMethod(),
            ListNamespacesRequest.getDefaultInstance(),
            TIMEOUT,
            ShardCalls.Retry.SAFE)
        .thenAccept(this::replace)
        .whenComplete(
            (done, failure) -> {
              // After a failure, stale definitions are used until the next refresh.
              idle = false;
              synchronized (this) {
                pendingReload = null;
              }
              reloaded.complete(null);
            });
    return reloaded;
  }

  private void replace(ListNamespacesResponse response) {
    Map<String, NamespaceDefinition> newer = new ConcurrentHashMap<>();
    response.getNamespacesList().forEach(definition -> newer.put(definition.getName(), definition));
    definitions = newer;
  }

  private static boolean hasMetric(NamespaceDefinition definition, String metric) {
    return definition.getMetricsList().stream()
        .anyMatch(each -> metric.isEmpty() || each.getName().equals(metric));
  }
}
