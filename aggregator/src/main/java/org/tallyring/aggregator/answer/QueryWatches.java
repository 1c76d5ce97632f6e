package org.tallyring.aggregator.answer;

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

/**
 * The queries that have subscribers. Each is run periodically, once for all of its subscribers.
 * Thread-safe.
 */
public final class QueryWatches {

  /** How often a query is run: as often as the shards are collected from. */
  static final Duration PERIOD = Duration.ofMillis(250);

  /** How many may watch at once. */
  static final int MAX_WATCHERS = 10_000;

  /**
   * How many are told of an answer; those after them are told of the next. Each costs as much as a
   * reading.
   */
  static final int TOLD_OF_ANSWER = 1_000;

  /** Who asks for a ranking, of whatever namespace, waits for what is sent at once. */
  private static final int TOLD_AT_ONCE = 100;

  /** So much later the next are told, so that an answer has gone out before there is another. */
  private static final Duration BETWEEN = PERIOD.dividedBy(TOLD_OF_ANSWER / TOLD_AT_ONCE + 1);

  private static final Duration FULL_RETRY_DELAY = Duration.ofSeconds(5);

  /** Whoever watches is called on threads that others need too, and must not wait there. */
  public interface Watcher {

    /** The answer of this moment, which may be the same as before. */
    void answered(QueryResponse answer);

    /** There is none at this moment. */
    void failed(Throwable failure);
  }

  private final Queries queries;
  private final EventLoop loop;
  private final Map<QueryRequest, Subscription> subscriptions = new HashMap<>();
  private final Map<String, Integer> byNamespace = new HashMap<>();
  private int watchers;

  /** Nobody watches yet. */
  public QueryWatches(Queries queries, EventLoop loop) {
    this.queries = queries;
    this.loop = loop;
  }

  /**
   * Begins to watch.
   *
   * @throws io.grpc.StatusRuntimeException RESOURCE_EXHAUSTED, if too many do, or too many of the
   *     namespace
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
    int ofNamespace = byNamespace.getOrDefault(namespace.getName(), 0);
    if (namespace.getLimits().hasMaxWatchers()
        && ofNamespace >= namespace.getLimits().getMaxWatchers()) {
      throw LimitErrors.busy(namespace, NamespaceLimit.MAX_WATCHERS, FULL_RETRY_DELAY);
    }
    byNamespace.put(namespace.getName(), ofNamespace + 1);
    watchers++;
    Subscription subscription = subscriptions.get(request);
    if (subscription == null) {
      subscription = new Subscription(request);
      subscriptions.put(request, subscription);
      loop.schedule(subscription::ask, PERIOD);
    }
    subscription.watchers.add(watcher);
  }

  /** Watches no more. */
  public synchronized void end(QueryRequest request, Watcher watcher) {
    Subscription subscription = subscriptions.get(request);
    if (subscription != null && subscription.watchers.remove(watcher)) {
      watchers--;
      byNamespace.computeIfPresent(
          queries.namespace(request.getNamespace()).getName(),
          (name, number) -> number == 1 ? null : number - 1);
    }
  }

  /** What shards say of a namespace's use, with those who watch its rankings here. */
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

    /** Who is told next. */
    private Iterator<Watcher> next = Collections.emptyIterator();

    Subscription(QueryRequest request) {
      this.request = request;
    }

    void ask() {
      if (!isWatched(this)) {
        return;
      }
      queries
          .rerun(request)
          .whenComplete(
              (answer, failure) -> {
                loop.schedule(this::ask, PERIOD);
                if (failure == null) {
                  tell(answer, Math.min(watchers.size(), TOLD_OF_ANSWER));
                } else {
                  watchers.forEach(watcher -> watcher.failed(failure));
                }
              });
    }

    private synchronized void tell(QueryResponse answer, int number) {
      for (int i = Math.min(number, TOLD_AT_ONCE); i > 0; i--) {
        if (!next.hasNext()) {
          next = watchers.iterator();
        }
        if (next.hasNext()) {
          next.next().answered(answer);
        }
      }
      if (number > TOLD_AT_ONCE) {
        loop.schedule(() -> tell(answer, number - TOLD_AT_ONCE), BETWEEN);
      }
    }
  }
}
