package org.tallyring.aggregator.collect;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.tallyring.aggregator.route.ShardCalls;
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
 * <p>The definitions that are in use are reloaded every second, which detects deletions. The first
 * lookup of an idle namespace waits for its reload. A cache miss is fetched immediately, so that a
 * new namespace or metric is usable at once.
 */
public final class NamespaceCache implements AutoCloseable {

  private static final Duration REFRESH_PERIOD = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long a lookup waits for a reload, so that a hung shard does not block queries. */
  static final Duration MAX_RELOAD_WAIT = Duration.ofMillis(250);

  /** More than a cluster has. It bounds the namespaces that were deleted while idle. */
  private static final int MAX_CACHED = 20_000;

  private final ShardCalls calls;
  private final EventLoop loop;
  private final Map<String, NamespaceDefinition> definitions =
      Caffeine.newBuilder()
          .maximumSize(MAX_CACHED)
          .executor(Runnable::run)
          .<String, NamespaceDefinition>build()
          .asMap();

  /** The names that were looked up in this refresh period. */
  private final Set<String> used = ConcurrentHashMap.newKeySet();

  /** The names that have missed no refresh, each with the reload that lookups wait for. */
  private final Map<String, CompletableFuture<Void>> fresh = new ConcurrentHashMap<>();

  private volatile boolean closed;

  public NamespaceCache(ShardCalls calls, EventLoop loop) {
    this.calls = calls;
    this.loop = loop;
  }

  /** Starts the periodic refresh. Call it once. */
  public void start() {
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
    String name = namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
    if (!definitions.containsKey(name)) {
      return resolveCached(name, metric);
    }
    used.add(name);
    return fresh
        .computeIfAbsent(name, idle -> reloadAll(Set.of(idle)))
        .thenCompose(done -> resolveCached(name, metric));
  }

  private CompletableFuture<NamespaceDefinition> resolveCached(String name, String metric) {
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
    CompletableFuture<NamespaceDefinition> fetched = reload(name);
    // A hedged request: the first one may have gone to a hung shard.
    loop.schedule(
        () -> {
          if (!fetched.isDone()) {
            var _ = reload(name, calls.remoteAddress()).thenAccept(fetched::complete);
          }
        },
        MAX_RELOAD_WAIT);
    return fetched.thenApply(definition -> {
      if (!hasMetric(definition, metric)) {
        throw MetricErrors.notFound(metric, definition.getMetricsList().stream());
      }
      return definition;
    });
  }

  /** Counts as a lookup, and returns whether {@link #resolve} would return this object at once. */
  @SuppressWarnings("ReferenceEquality") // Comparing the fields would cost more than the query.
  public boolean isCurrent(NamespaceDefinition definition) {
    String name = definition.getName();
    used.add(name);
    CompletableFuture<Void> reload = fresh.get(name);
    return reload != null && reload.isDone() && definitions.get(name) == definition;
  }

  /** Reads a definition from a shard, bypassing the cache, and caches it. */
  public CompletableFuture<NamespaceDefinition> reload(String name) {
    return reload(name, calls.currentOwnAddress());
  }

  private CompletableFuture<NamespaceDefinition> reload(String name, @Nullable String preferred) {
    return calls
        .toAny(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(name).build(),
            TIMEOUT,
            ShardCalls.Retry.SAFE,
            preferred)
        .thenApply(response -> {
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

  /** Caches a definition that a shard has just returned, unless a later one has overtaken it. */
  public void put(NamespaceDefinition definition) {
    definitions.merge(
        definition.getName(), definition, (cached, read) -> isLater(cached, read) ? cached : read);
    fresh.putIfAbsent(definition.getName(), CompletableFuture.completedFuture(null));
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
    Set<String> names = new HashSet<>(used);
    used.removeAll(names);
    fresh.keySet().retainAll(names);
    if (!names.isEmpty()) {
      var _ = reloadAll(names);
    }
  }

  /** Completes when the reload ends or exceeds its wait limit. The future never fails. */
  private CompletableFuture<Void> reloadAll(Set<String> names) {
    CompletableFuture<Void> reloaded = new CompletableFuture<>();
    loop.schedule(() -> reloaded.complete(null), MAX_RELOAD_WAIT);
    Map<String, @Nullable NamespaceDefinition> before = new HashMap<>();
    names.forEach(name -> before.put(name, definitions.get(name)));
    var _ =
        calls
            .toAny(
                AdminServiceGrpc.getListNamespacesMethod(),
                ListNamespacesRequest.newBuilder()
                    .addAllNames(names)
                    .setRequireLatest(true)
                    .build(),
                TIMEOUT,
                ShardCalls.Retry.SAFE)
            .thenAccept(response -> replace(before, response))
            // After a failure, stale definitions are used until the next refresh.
            .whenComplete((done, failure) -> reloaded.complete(null));
    return reloaded;
  }

  /** Spares the entries that have changed since the request, because they may be more recent. */
  private void replace(
      Map<String, @Nullable NamespaceDefinition> before, ListNamespacesResponse response) {
    Map<String, NamespaceDefinition> newer = new HashMap<>();
    response.getNamespacesList().forEach(definition -> newer.put(definition.getName(), definition));
    before.forEach((name, then) ->
        definitions.compute(
            name, (key, cached) -> Objects.equals(cached, then) ? newer.get(name) : cached));
  }

  private static boolean isLater(NamespaceDefinition one, NamespaceDefinition other) {
    return one.getUid() == other.getUid() && one.getRevision() > other.getRevision();
  }

  private static boolean hasMetric(NamespaceDefinition definition, String metric) {
    return definition.getMetricsList().stream()
        .anyMatch(each -> metric.isEmpty() || each.getName().equals(metric));
  }
}
