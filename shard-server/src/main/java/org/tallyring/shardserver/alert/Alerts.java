package org.tallyring.shardserver.alert;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.proto.v1.NamespaceDefinition;
import org.tallyring.proto.v1.Webhook;
import org.tallyring.shardserver.clock.ShardClock;
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.NamespaceCatalog;
import org.tallyring.shardserver.ownership.term.EventSource;

/**
 * Delivers the threshold events of this shard's ranges to their namespaces' webhooks. When a range
 * moves, its next owner resumes delivery. Does no work while no namespace has a webhook.
 */
public final class Alerts implements AutoCloseable {

  private static final long RETRY_MILLIS = 2_000;

  /** The webhooks of a range, and the ownership term whose events they read. */
  private record Served(EventSource source, RangeWebhooks webhooks) {}

  private final String shardId;
  private final IntFunction<Optional<EventSource>> ranges;
  private final DeliveryStore store;
  private final WebhookGateway sender;
  private final ScheduledExecutorService executor;
  private final ShardClock clock;
  private final DeliveryMeters meters;
  private final Map<Integer, Served> served = new HashMap<>();
  private final ListMultimap<String, WebhookTarget> targets = ArrayListMultimap.create();
  private NamespaceCatalog catalog = NamespaceCatalog.EMPTY;
  private @Nullable ClusterView view;
  private @Nullable ByteString signingKey;
  private boolean loadingKey;
  private boolean checkScheduled;

  private boolean closed;

  /**
   * Sends nothing before the first {@link #follow}.
   *
   * @param ranges looks up the event source of a range that is open on this shard
   * @param executor must run tasks serially
   */
  public Alerts(
      String shardId,
      IntFunction<Optional<EventSource>> ranges,
      DeliveryStore store,
      WebhookGateway sender,
      ScheduledExecutorService executor,
      ShardClock clock,
      MeterRegistry registry) {
    this.shardId = shardId;
    this.ranges = ranges;
    this.store = store;
    this.sender = sender;
    this.executor = executor;
    this.clock = clock;
    this.meters = new DeliveryMeters(registry, shardId);
  }

  /** Starts and stops deliveries to match the range owners and webhooks in a view. */
  public void follow(ClusterView newView) {
    run(() -> {
      view = newView;
      reconcile();
    });
  }

  private void run(Runnable step) {
    try {
      executor.execute(step);
    } catch (RejectedExecutionException stopped) {
      // The shard has stopped; other shards take over its ranges.
    }
  }

  private void reconcile() {
    ClusterView current = view;
    if (closed || current == null) {
      return;
    }
    List<NamespaceCatalog.Change> changes = current.namespaces().changesSince(catalog);
    ByteString key = signingKey;
    if (key != null) {
      changes.forEach(change -> retarget(change.name(), change.after(), key));
    } else if (changes.stream()
        .map(NamespaceCatalog.Change::after)
        .anyMatch(after -> after != null && after.getWebhooksCount() > 0)) {
      loadSigningKey();
      return;
    }
    catalog = current.namespaces();
    for (int rangeId = 0; rangeId < current.ranges().size(); rangeId++) {
      RangeRecord record = current.ranges().get(rangeId);
      boolean isOurs = record.getServing() && record.getOwner().equals(shardId);
      Optional<EventSource> source =
          isOurs && !targets.isEmpty() ? ranges.apply(rangeId) : Optional.empty();
      Served before = served.get(rangeId);
      // A range that is reopened here keeps its owner, but its old term emits no more events.
      if (before != null && !before.source.equals(source.orElse(null))) {
        before.webhooks.close();
        served.remove(rangeId);
      }
      if (source.isPresent() && !served.containsKey(rangeId)) {
        RangeWebhooks webhooks = webhooks(rangeId, source.get());
        served.put(rangeId, new Served(source.get(), webhooks));
        webhooks.start();
      }
    }
    meters.backlog(served.values().stream().mapToLong(range -> range.webhooks.backlog()).sum());
    scheduleCheck();
  }

  private void scheduleCheck() {
    if (!closed && !targets.isEmpty() && !checkScheduled) {
      checkScheduled = true;
      var _ = executor.schedule(this::check, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Polls, because backlog changes produce no view, and a view may arrive before its range is open.
   */
  private void check() {
    checkScheduled = false;
    scheduleCheck();
    reconcile();
  }

  private void loadSigningKey() {
    if (!loadingKey) {
      loadingKey = true;
      store
          .signingKey()
          .whenComplete((key, failure) ->
              run(() -> {
                loadingKey = false;
                if (failure == null) {
                  signingKey = key;
                  reconcile();
                } else {
                  executor.schedule(this::reconcile, RETRY_MILLIS, TimeUnit.MILLISECONDS);
                }
              }));
    }
  }

  private void retarget(String name, @Nullable NamespaceDefinition namespace, ByteString key) {
    List<WebhookTarget> before = targets.removeAll(name);
    if (namespace != null) {
      for (Webhook webhook : namespace.getWebhooksList()) {
        long originUid = WebhookSecret.originUid(namespace.getUid(), webhook);
        targets.put(name, new WebhookTarget(name, originUid, webhook, key));
      }
    }
    served.values().forEach(range -> range.webhooks.changed(before, targets.get(name)));
  }

  private RangeWebhooks webhooks(int rangeId, EventSource source) {
    return new RangeWebhooks(
        rangeId,
        source,
        targets,
        store,
        executor,
        (target, progress, save) ->
            new WebhookDispatcher(
                target, sender.cluster(), source, sender, progress, save, executor, clock, meters));
  }

  @Override
  public void close() {
    run(() -> {
      closed = true;
      served.values().forEach(range -> range.webhooks.close());
      served.clear();
      sender.close();
    });
  }
}
