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
 * The dispatchers of one range that this shard owns, and how far they are as stored. Everything
 * runs on one executor that does one thing at a time.
 */
final class RangeWebhooks {

  /** How long news waits for more, so that a flood of alerts is not one of writes. */
  private static final long SAVE_MILLIS = 200;

  private static final long RETRY_MILLIS = 2_000;

  /** Makes dispatchers for the range. */
  interface Dispatchers {

    /**
     * One that has not begun.
     *
     * @param progress how far the webhook is
     * @param save to be run when that has changed
     */
    WebhookDispatcher to(WebhookTarget target, WebhookDelivery progress, Runnable save);
  }

  private final int rangeId;
  private final DeliveryStore store;
  private final ScheduledExecutorService executor;
  private final Dispatchers dispatchers;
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
      Dispatchers dispatchers) {
    this.rangeId = rangeId;
    this.store = store;
    this.executor = executor;
    this.dispatchers = dispatchers;
  }

  /** How many messages wait for all webhooks. */
  int backlog() {
    return running.stream().mapToInt(WebhookDispatcher::backlog).sum();
  }

  /** Serves these webhooks from now on. */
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
      if (targets.stream().noneMatch(target -> target.isAs(dispatcher.target()))) {
        dispatcher.end();
        running.remove(dispatcher);
        progress.put(nameOf(dispatcher.progress()), dispatcher.progress());
      }
    }
    for (WebhookTarget target : targets) {
      if (running.stream().noneMatch(dispatcher -> target.isAs(dispatcher.target()))) {
        WebhookDelivery none =
            WebhookDelivery.newBuilder()
                .setNamespaceUid(target.originUid())
                .setWebhook(target.webhook().getName())
                .build();
        WebhookDispatcher dispatcher =
            dispatchers.to(target, progress.getOrDefault(nameOf(none), none), this::saveSoon);
        running.add(dispatcher);
        dispatcher.begin();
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
      // Somebody else wrote, or nobody knows: the next attempt names what is there now.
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

  /** Another shard has the range now. */
  void close() {
    closed = true;
    running.forEach(WebhookDispatcher::end);
    running.clear();
  }
}
