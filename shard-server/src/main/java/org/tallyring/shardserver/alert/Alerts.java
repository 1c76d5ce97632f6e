package org.tallyring.shardserver.alert;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;
import java.util.ArrayList;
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
import org.tallyring.shardserver.coordination.ClusterView;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.ownership.EventSource;

/**
 * Delivers the threshold events of this shard's ranges to their namespaces' webhooks. When a range
 * moves, its next owner resumes delivery. Does no work while no namespace has a webhook.
 */
public final class Alerts implements AutoCloseable {

  private static final long RETRY_MILLIS = 2_000;

  /** The webhooks of a range, and the ownership term whose events they read. */
  private record Served(EventSource source, RangeWebhooks webhooks) {}

  private final String cluster;
  private final String shardId;
  private final IntFunction<Optional<EventSource>> ranges;
  private final DeliveryStore store;
  private final ScheduledExecutorService executor;
  private final InstantSource clock;
  private final DeliveryMeters meters;
  private final Map<Integer, Served> served = new HashMap<>();
  private @Nullable ClusterView view;
  private @Nullable ByteString signingKey;
  private boolean loadingKey;
  private boolean checkScheduled;

  /** Created lazily, for the first webhook. */
  private @Nullable HttpSender sender;

  private boolean closed;

  /**
   * Sends nothing before the first {@link #follow}.
   *
   * @param ranges looks up the event source of a range that is open on this shard
   * @param executor must run tasks serially
   */
  public Alerts(
      String cluster,
      String shardId,
      IntFunction<Optional<EventSource>> ranges,
      DeliveryStore store,
      ScheduledExecutorService executor,
      InstantSource clock,
      MeterRegistry registry) {
    this.cluster = cluster;
    this.shardId = shardId;
    this.ranges = ranges;
    this.store = store;
    this.executor = executor;
    this.clock = clock;
    this.meters = new DeliveryMeters(registry, shardId);
  }

  /** Starts and stops deliveries to match the range owners and webhooks in a view. */
  public void follow(ClusterView newView) {
    run(
        () -> {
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
    boolean anyWebhook =
        current.namespaces().values().stream().anyMatch(each -> each.getWebhooksCount() > 0);
    if (anyWebhook && signingKey == null) {
      loadSigningKey();
      return;
    }
    List<WebhookTarget> targets = targets(current);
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
      if (source.isPresent()) {
        served
            .computeIfAbsent(rangeId, id -> new Served(source.get(), webhooks(id, source.get())))
            .webhooks
            .serve(targets);
      }
    }
    meters.backlog(served.values().stream().mapToLong(range -> range.webhooks.backlog()).sum());
    if (anyWebhook && !checkScheduled) {
      checkScheduled = true;
      var unused = executor.schedule(this::check, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Polls, because backlog changes produce no view, and a view may arrive before its range is open.
   */
  private void check() {
    checkScheduled = false;
    reconcile();
  }

  private void loadSigningKey() {
    if (!loadingKey) {
      loadingKey = true;
      store
          .signingKey()
          .whenComplete(
              (key, failure) ->
                  run(
                      () -> {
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

  private List<WebhookTarget> targets(ClusterView current) {
    List<WebhookTarget> targets = new ArrayList<>();
    ByteString key = signingKey;
    for (NamespaceDefinition namespace : current.namespaces().values()) {
      for (Webhook webhook : namespace.getWebhooksList()) {
        if (key != null) {
          targets.add(
              new WebhookTarget(
                  namespace.getName(),
                  WebhookSecret.originUid(namespace.getUid(), webhook),
                  webhook,
                  key));
        }
      }
    }
    return targets;
  }

  private RangeWebhooks webhooks(int rangeId, EventSource source) {
    HttpSender known = sender;
    HttpSender used = known == null ? new HttpSender(clock, shardId + "-webhooks") : known;
    sender = used;
    return new RangeWebhooks(
        rangeId,
        store,
        executor,
        (target, progress, save) ->
            new WebhookDispatcher(
                target, cluster, source, used, progress, save, executor, clock, meters));
  }

  @Override
  public void close() {
    run(
        () -> {
          closed = true;
          served.values().forEach(range -> range.webhooks.close());
          served.clear();
          if (sender != null) {
            sender.close();
          }
        });
  }
}
