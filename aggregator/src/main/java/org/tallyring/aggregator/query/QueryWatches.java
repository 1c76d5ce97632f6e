package org.tallyring.aggregator.query;

import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.tallyring.client.loop.EventLoop;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.namespace.LimitErrors;
import org.tallyring.proto.namespace.NamespaceLimit;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.proto.v1.GetNamespaceUseResponse;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.QueryRequest;
import org.tallyring.proto.v1.QueryResponse;
import org.tallyring.transport.call.Tasks;

/**
 * The queries that have subscribers. Each is run periodically, once for all of its subscribers.
 * Thread-safe.
 */
public final class QueryWatches {

  /** The polling interval of a query, equal to the interval of ranking collection. */
  static final Duration PERIOD = Duration.ofMillis(250);

  /** Maximum number of concurrent watchers. */
  static final int MAX_WATCHERS = 10_000;

  /**
   * Maximum number of watchers notified of one result; the others get a later one, round-robin. A
   * notification costs as much as a read.
   */
  static final int MAX_NOTIFIED_PER_RESULT = 1_000;

  /** Watchers are notified in batches because a batch delays ranking queries of all namespaces. */
  private static final int NOTIFY_BATCH_SIZE = 100;

  /** The delay between batches, short enough to deliver a result before the next one arrives. */
  private static final Duration NOTIFY_BATCH_DELAY =
      PERIOD.dividedBy(MAX_NOTIFIED_PER_RESULT / NOTIFY_BATCH_SIZE + 1);

  private static final Duration FULL_RETRY_DELAY = Duration.ofSeconds(5);

  /**
   * How long missing ranges only pause a watch. This covers a failover. The watchers then get the
   * error, so that none takes its last result for a current one without end.
   */
  private static final Duration MAX_PAUSE = Duration.ofSeconds(10);

  /** Receives query results. Callbacks run on shared threads and must not block. */
  public interface Watcher {

    /** Receives the current result, which may equal the previous one. */
    void onResult(QueryResponse result);

    /** Reports that the latest run of the query failed, unless a failover may explain it. */
    void failed(Throwable failure);
  }

  private final Queries queries;
  private final EventLoop loop;
  private final Map<QueryRequest, Subscription> subscriptions = new HashMap<>();
  private final Map<String, Integer> byNamespace = new HashMap<>();
  private int watchers;

  public QueryWatches(Queries queries, EventLoop loop) {
    this.queries = queries;
    this.loop = loop;
  }

  /**
   * Subscribes a watcher to a query.
   *
   * @throws io.grpc.StatusRuntimeException RESOURCE_EXHAUSTED if the aggregator or the namespace
   *     has reached its watcher limit
   */
  public synchronized void begin(QueryRequest request, Watcher watcher) {
    if (watchers >= MAX_WATCHERS) {
      throw Errors.retryable(
          Status.Code.RESOURCE_EXHAUSTED,
          ErrorReason.ERROR_REASON_OVERLOADED,
          "streams: " + watchers + " (expected: at most " + MAX_WATCHERS + " at once)",
          FULL_RETRY_DELAY);
    }
    NamespaceDefinition namespace = queries.namespace(request.getNamespace());
    int namespaceWatchers = byNamespace.getOrDefault(namespace.getName(), 0);
    if (namespace.getLimits().hasMaxWatchers()
        && namespaceWatchers >= namespace.getLimits().getMaxWatchers()) {
      throw LimitErrors.busy(namespace, NamespaceLimit.MAX_WATCHERS, FULL_RETRY_DELAY);
    }
    byNamespace.put(namespace.getName(), namespaceWatchers + 1);
    watchers++;
    Subscription subscription = subscriptions.get(request);
    if (subscription == null) {
      subscription = new Subscription(request);
      subscriptions.put(request, subscription);
      loop.schedule(subscription::poll, PERIOD);
    }
    subscription.watchers.add(watcher);
  }

  /** Unsubscribes a watcher; does nothing if it is not subscribed. */
  public synchronized void end(QueryRequest request, Watcher watcher) {
    Subscription subscription = subscriptions.get(request);
    if (subscription != null && subscription.watchers.remove(watcher)) {
      watchers--;
      byNamespace.computeIfPresent(
          queries.namespace(request.getNamespace()).getName(),
          (name, number) -> number == 1 ? null : number - 1);
    }
  }

  /** Adds this aggregator's watchers to the namespace usage that the shards reported. */
  public synchronized GetNamespaceUseResponse added(
      String namespace, GetNamespaceUseResponse used) {
    int here = byNamespace.getOrDefault(queries.namespace(namespace).getName(), 0);
    return used.toBuilder().setWatchers(used.getWatchers() + here).build();
  }

  private synchronized boolean isWatched(Subscription subscription) {
    if (subscription.watchers.isEmpty()) {
      subscriptions.remove(subscription.request);
      return false;
    }
    return true;
  }

  private final class Subscription {

    private final QueryRequest request;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();

    /** The round-robin position among the watchers. */
    private Iterator<Watcher> next = Collections.emptyIterator();

    private volatile long succeededAtNanos = loop.nanoTime();

    Subscription(QueryRequest request) {
      this.request = request;
    }

    void poll() {
      if (!isWatched(this)) {
        return;
      }
      queries
          .rerun(request)
          .whenComplete((result, failure) -> {
            loop.schedule(this::poll, PERIOD);
            if (failure == null) {
              succeededAtNanos = loop.nanoTime();
              notifyWatchers(result, Math.min(watchers.size(), MAX_NOTIFIED_PER_RESULT));
            } else if (!pauses(failure)) {
              Tasks.logIfUnexpected(failure);
              watchers.forEach(watcher -> watcher.failed(failure));
            }
          });
    }

    private boolean pauses(Throwable failure) {
      ErrorReason reason = Errors.reasonOf(failure);
      return (reason == ErrorReason.ERROR_REASON_INCOMPLETE
              || reason == ErrorReason.ERROR_REASON_RANGE_UNAVAILABLE)
          && loop.nanoTime() - succeededAtNanos < MAX_PAUSE.toNanos();
    }

    private synchronized void notifyWatchers(QueryResponse result, int number) {
      for (int i = Math.min(number, NOTIFY_BATCH_SIZE); i > 0; i--) {
        if (!next.hasNext()) {
          next = watchers.iterator();
        }
        if (next.hasNext()) {
          Watcher watcher = next.next();
          Tasks.run(() -> watcher.onResult(result), watcher::failed);
        }
      }
      if (number > NOTIFY_BATCH_SIZE) {
        loop.schedule(() -> notifyWatchers(result, number - NOTIFY_BATCH_SIZE), NOTIFY_BATCH_DELAY);
      }
    }
  }
}
