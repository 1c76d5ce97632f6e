package org.tallyring.shardserver.alert;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.Versioned;

/**
 * Manages the webhook dispatchers of one owned range and persists their progress. Confined to one
 * serial executor.
 */
final class RangeWebhooks {

  /** Delay that coalesces progress updates, so that a burst of alerts causes few writes. */
  private static final long SAVE_MILLIS = 200;

  private static final long RETRY_MILLIS = 2_000;

  interface DispatcherFactory {

    /**
     * Creates a dispatcher without starting it.
     *
     * @param progress where delivery resumes
     * @param save called when the progress changes
     */
    WebhookDispatcher create(WebhookTarget target, WebhookDelivery progress, Runnable save);
  }

  private final int rangeId;
  private final DeliveryStore store;
  private final ScheduledExecutorService executor;
  private final DispatcherFactory dispatcherFactory;
  private final List<WebhookDispatcher> running = new ArrayList<>();
  private List<WebhookTarget> targets = List.of();
  private @Nullable Versioned<RangeDeliveries> stored;
  private boolean loading;
  private boolean saving;
  private boolean closed;

  RangeWebhooks(
      int rangeId,
      DeliveryStore store,
      ScheduledExecutorService executor,
      DispatcherFactory dispatcherFactory) {
    this.rangeId = rangeId;
    this.store = store;
    this.executor = executor;
    this.dispatcherFactory = dispatcherFactory;
  }

  /** The number of undelivered messages across all webhooks. */
  int backlog() {
    return running.stream().mapToInt(WebhookDispatcher::backlog).sum();
  }

  /** Replaces the webhooks to deliver to. */
  void serve(List<WebhookTarget> wanted) {
    targets = wanted;
    if (stored != null) {
      reconcile();
    } else if (!loading) {
      loading = true;
      load();
    }
  }

  private void load() {
    store
        .read(rangeId)
        .whenComplete(
            (read, failure) ->
                executor.execute(
                    () -> {
                      if (failure == null) {
                        stored = read;
                        reconcile();
                      } else if (!closed) {
                        executor.schedule(this::load, RETRY_MILLIS, TimeUnit.MILLISECONDS);
                      }
                    }));
  }

  private void reconcile() {
    Versioned<RangeDeliveries> known = stored;
    if (closed || known == null) {
      return;
    }
    Map<String, WebhookDelivery> progress = new HashMap<>();
    known.value().getWebhooksList().forEach(each -> progress.put(nameOf(each), each));
    for (WebhookDispatcher dispatcher : List.copyOf(running)) {
      if (targets.stream().noneMatch(target -> target.sameAs(dispatcher.target()))) {
        dispatcher.stop();
        running.remove(dispatcher);
        progress.put(nameOf(dispatcher.progress()), dispatcher.progress());
      }
    }
    for (WebhookTarget target : targets) {
      if (running.stream().noneMatch(dispatcher -> target.sameAs(dispatcher.target()))) {
        WebhookDelivery initial =
            WebhookDelivery.newBuilder()
                .setNamespaceUid(target.originUid())
                .setWebhook(target.webhook().getName())
                .build();
        WebhookDispatcher dispatcher =
            dispatcherFactory.create(
                target, progress.getOrDefault(nameOf(initial), initial), this::saveSoon);
        running.add(dispatcher);
        dispatcher.start();
      }
    }
  }

  private static String nameOf(WebhookDelivery delivery) {
    return delivery.getNamespaceUid() + "/" + delivery.getWebhook();
  }

  private void saveSoon() {
    if (!saving) {
      saving = true;
      executor.schedule(this::save, SAVE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private RangeDeliveries progress() {
    RangeDeliveries.Builder progress = RangeDeliveries.newBuilder();
    for (WebhookDispatcher dispatcher : running) {
      WebhookDelivery each = dispatcher.progress();
      if (each.getNumber() > 0 || each.getGivenUp() > 0 || !each.getFailure().isEmpty()) {
        progress.addWebhooks(each);
      }
    }
    return progress.build();
  }

  private void save() {
    Versioned<RangeDeliveries> known = stored;
    if (closed || known == null) {
      return;
    }
    RangeDeliveries now = progress();
    store
        .compareAndSet(rangeId, known.version(), now)
        .whenComplete((written, failure) -> executor.execute(() -> saved(now, written)));
  }

  private void saved(RangeDeliveries attempted, @Nullable Versioned<RangeDeliveries> written) {
    if (written == null) {
      // A conflict or an unknown outcome: read the current version for the next attempt.
      store
          .read(rangeId)
          .whenComplete(
              (read, failure) ->
                  executor.execute(
                      () -> {
                        stored = failure == null ? read : stored;
                        executor.schedule(this::save, RETRY_MILLIS, TimeUnit.MILLISECONDS);
                      }));
      return;
    }
    stored = written;
    saving = false;
    if (!closed && !progress().equals(attempted)) {
      saveSoon();
    }
  }

  /** Stops delivery, for example because the range has moved. */
  void close() {
    closed = true;
    running.forEach(WebhookDispatcher::stop);
    running.clear();
  }
}
