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
 * The definitions of the namespaces, as the shards know them. Thread-safe.
 *
 * <p>While somebody asks, all definitions are read again every second, which is how a deletion
 * becomes known. Who asks after a rest waits until they are read. What is not here is asked for at
 * once, so that a new namespace or metric can be used without delay.
 */
public final class NamespaceDirectory implements AutoCloseable {

  private static final Duration REFRESH_PERIOD = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long somebody waits for that: a shard that hangs must not hold up what others answer. */
  static final Duration LONGEST_WAIT = Duration.ofMillis(250);

  private final ShardCalls calls;
  private final EventLoop loop;
  private volatile Map<String, NamespaceDefinition> definitions = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** Whether somebody has asked in this period. */
  private volatile boolean wanted;

  /** Whether nobody has asked for longer, so that the definitions may be old. */
  private volatile boolean rested;

  /** Completes when the definitions are read or late; null while nobody reads them. */
  private @Nullable CompletableFuture<Void> reading;

  /** An empty directory. */
  public NamespaceDirectory(ShardCalls calls, EventLoop loop) {
    this.calls = calls;
    this.loop = loop;
  }

  /** Begins to read definitions. To be called once. */
  public void start() {
    wanted = true;
    loop.execute(this::refresh);
  }

  /** Takes no more answers. */
  @Override
  public void close() {
    closed = true;
  }

  /**
   * The definition of a namespace that has a metric.
   *
   * @param namespace the namespace's name; empty for {@link Namespaces#DEFAULT}
   * @param metric the metric's name; empty for the first of the namespace
   * @return fails with NOT_FOUND if one of them does not exist, and with INVALID_ARGUMENT if its
   *     name breaks the rule for names
   */
  public CompletableFuture<NamespaceDefinition> resolve(String namespace, String metric) {
    wanted = true;
    return rested
        ? read().thenCompose(done -> resolveKnown(namespace, metric))
        : resolveKnown(namespace, metric);
  }

  private CompletableFuture<NamespaceDefinition> resolveKnown(String namespace, String metric) {
    String name = namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
    NamespaceDefinition known = definitions.get(name);
    if (known != null && has(known, metric)) {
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
              if (!has(definition, metric)) {
                throw MetricErrors.notFound(metric, definition.getMetricsList().stream());
              }
              return definition;
            });
  }

  /** Reads a definition from a shard, for a request that names something which may be new. */
  public CompletableFuture<NamespaceDefinition> reload(String name) {
    return calls
        .toAny(
            AdminServiceGrpc.getGetNamespaceMethod(),
            GetNamespaceRequest.newBuilder().setName(name).build(),
            TIMEOUT,
            ShardCalls.Repeat.SAFE)
        .thenApply(
            response -> {
              put(response.getNamespace());
              return response.getNamespace();
            });
  }

  /**
   * The definition of a namespace that was resolved; only its name if it is deleted since.
   *
   * @param namespace its name; empty for {@link Namespaces#DEFAULT}
   */
  public NamespaceDefinition known(String namespace) {
    String name = namespace.isEmpty() ? Namespaces.DEFAULT : namespace;
    return definitions.getOrDefault(name, NamespaceDefinition.newBuilder().setName(name).build());
  }

  /** Takes in a definition that a shard has just answered with. */
  public void put(NamespaceDefinition definition) {
    definitions.put(definition.getName(), definition);
  }

  /** Forgets a definition that is deleted. */
  public void remove(String name) {
    definitions.remove(name);
  }

  private void refresh() {
    if (closed) {
      return;
    }
    loop.schedule(this::refresh, REFRESH_PERIOD);
    if (wanted) {
      wanted = false;
      var unused = read();
    } else {
      rested = true;
    }
  }

  /** Reads all definitions, once for all who want it at the same time; whatever comes of it. */
  private CompletableFuture<Void> read() {
    CompletableFuture<Void> mine = new CompletableFuture<>();
    synchronized (this) {
      if (reading != null) {
        return reading;
      }
      reading = mine;
    }
    loop.schedule(() -> mine.complete(null), LONGEST_WAIT);
    calls
        .toAny(
            AdminServiceGrpc.getListNamespacesMethod(),
            ListNamespacesRequest.getDefaultInstance(),
            TIMEOUT,
            ShardCalls.Repeat.SAFE)
        .thenAccept(this::replace)
        .whenComplete(
            (done, failure) -> {
              // Old ones are better than none, and the next round tries again.
              rested = false;
              synchronized (this) {
                reading = null;
              }
              mine.complete(null);
            });
    return mine;
  }

  private void replace(ListNamespacesResponse answer) {
    Map<String, NamespaceDefinition> newer = new ConcurrentHashMap<>();
    answer.getNamespacesList().forEach(definition -> newer.put(definition.getName(), definition));
    definitions = newer;
  }

  private static boolean has(NamespaceDefinition definition, String metric) {
    return definition.getMetricsList().stream()
        .anyMatch(each -> metric.isEmpty() || each.getName().equals(metric));
  }
}
