package org.tallyring.shardserver.alert;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.internal.v1.RangeDeliveries;
import org.tallyring.proto.internal.v1.WebhookDelivery;
import org.tallyring.shardserver.coordination.ConflictException;
import org.tallyring.shardserver.coordination.CoordinationException;
import org.tallyring.shardserver.coordination.DeliveryStore;
import org.tallyring.shardserver.coordination.Versioned;
import org.tallyring.shardserver.engine.event.AlertedNamespaces;
import org.tallyring.shardserver.ownership.term.EventSource;

/**
 * Manages the webhook dispatchers of one owned range and persists their progress. Confined to one
 * serial executor.
 *
 * <p>One reader follows the range's threshold events, and wakes the webhooks of their namespaces. A
 * webhook has a dispatcher only while it has work.
 */
final class RangeWebhooks {

  private static final Logger log = LoggerFactory.getLogger(RangeWebhooks.class);

  /** Delay that coalesces progress updates, so that a burst of alerts causes few writes. */
  private static final long SAVE_MILLIS = 200;

  /** Extends that delay for a large node, to limit the load on ZooKeeper. */
  private static final int SAVED_BYTES_PER_MILLI = 100;

  /** ZooKeeper drops the connection of a client that writes 1 MB. */
  private static final int MAX_SAVED_BYTES = 900_000;

  private static final long RETRY_MILLIS = 2_000;

  private record Id(long originUid, String webhook) {
    static Id of(WebhookTarget target) {
      return new Id(target.originUid(), target.webhook().getName());
    }
  }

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
  private final EventSource source;
  private final ListMultimap<String, WebhookTarget> targets;
  private final Map<Id, WebhookDispatcher> running = new LinkedHashMap<>();

  /** The progress of webhooks without a dispatcher, least recently active first. */
  private final Map<Id, WebhookDelivery> idle = new LinkedHashMap<>();

  private final Runnable listener = this::wake;

  /** The wake-ups that no finished read covers. It starts at 1 for the first read. */
  private final AtomicInteger wakeUps = new AtomicInteger(1);

  /** The number of the last event read. */
  private long position;

  private @Nullable Versioned<RangeDeliveries> stored;
  private boolean unsaved;
  private boolean saving;
  private boolean closed;

  /**
   * Sends nothing before {@link #start}.
   *
   * @param targets the webhooks by namespace; the caller reports each {@link #changed change}
   */
  RangeWebhooks(
      int rangeId,
      EventSource source,
      ListMultimap<String, WebhookTarget> targets,
      DeliveryStore store,
      ScheduledExecutorService executor,
      DispatcherFactory dispatcherFactory) {
    this.rangeId = rangeId;
    this.source = source;
    this.targets = targets;
    this.store = store;
    this.executor = executor;
    this.dispatcherFactory = dispatcherFactory;
  }

  /** The number of undelivered messages across all webhooks. */
  int backlog() {
    retireIdle();
    return running.values().stream().mapToInt(WebhookDispatcher::backlog).sum();
  }

  void start() {
    call(
        () -> store.read(rangeId),
        read -> {
          if (read != null) {
            resume(read);
          } else if (!closed) {
            executor.schedule(this::start, RETRY_MILLIS, TimeUnit.MILLISECONDS);
          }
        });
  }

  /** Passes on the result of a call, or null after any failure, which the caller must retry. */
  private <T> void call(Supplier<CompletableFuture<T>> call, Consumer<@Nullable T> next) {
    var _ =
        CompletableFuture.completedFuture(call)
            .thenCompose(Supplier::get)
            .whenComplete((result, failure) -> {
              Throwable cause = failure == null ? null : Errors.unwrap(failure);
              if (cause != null
                  && !(cause instanceof CoordinationException
                      || cause instanceof ConflictException
                      || cause instanceof StatusRuntimeException)) {
                log.error(
                    "range {}: the delivery of webhooks has failed; retrying", rangeId, cause);
              }
              executor.execute(() -> next.accept(result));
            });
  }

  private void resume(Versioned<RangeDeliveries> read) {
    if (closed) {
      return;
    }
    stored = read;
    Map<Id, WebhookTarget> existing = new HashMap<>();
    targets.values().forEach(target -> existing.put(Id.of(target), target));
    for (WebhookDelivery progress : read.value().getWebhooksList()) {
      WebhookTarget target =
          existing.get(new Id(progress.getNamespaceUid(), progress.getWebhook()));
      if (target != null) {
        idle.put(Id.of(target), progress);
        if (!progress.getFailure().isEmpty()) {
          // Its events may have been evicted, which it must report.
          dispatcher(target).read();
        }
      }
    }
    source.listen(listener, 0);
    read();
  }

  /** Applies a change of one namespace's webhooks. */
  void changed(List<WebhookTarget> before, List<WebhookTarget> after) {
    for (WebhookTarget target : before) {
      Id id = Id.of(target);
      if (!after.contains(target)) {
        retire(id);
      }
      if (after.stream().map(Id::of).noneMatch(id::equals)) {
        idle.remove(id);
      }
    }
    for (WebhookTarget target : after) {
      if (stored != null && !before.contains(target)) {
        // Its first events can precede the view that has it.
        dispatcher(target).read();
      }
    }
  }

  /** Called on the range's loop. */
  private void wake() {
    if (wakeUps.getAndIncrement() == 0) {
      executor.execute(this::read);
    }
  }

  private void read() {
    int covered = wakeUps.get();
    long after = position;
    call(
        () -> source.readAlerts(reads -> reads.alertedAfter(after)),
        alerted -> onRead(alerted, covered));
  }

  private void onRead(@Nullable AlertedNamespaces alerted, int covered) {
    if (closed) {
      return;
    }
    if (alerted == null) {
      executor.schedule(this::read, WebhookDispatcher.READ_RETRY_MILLIS, TimeUnit.MILLISECONDS);
      return;
    }
    for (String namespace : alerted.names()) {
      targets.get(namespace).forEach(target -> dispatcher(target).read());
    }
    position = alerted.number();
    if (wakeUps.addAndGet(-covered) > 0) {
      read();
    }
  }

  private WebhookDispatcher dispatcher(WebhookTarget target) {
    return running.computeIfAbsent(
        Id.of(target),
        id -> {
          var initial =
              WebhookDelivery.newBuilder().setNamespaceUid(id.originUid).setWebhook(id.webhook);
          return dispatcherFactory.create(
              target,
              Objects.requireNonNullElseGet(idle.remove(id), initial::build),
              this::saveSoon);
        });
  }

  private void retireIdle() {
    List.copyOf(Maps.filterValues(running, WebhookDispatcher::isIdle).keySet())
        .forEach(this::retire);
  }

  private void retire(Id id) {
    WebhookDispatcher dispatcher = running.remove(id);
    if (dispatcher != null) {
      dispatcher.stop();
      WebhookDelivery last = dispatcher.progress();
      if (last.getNumber() > 0 || last.getGivenUp() > 0 || !last.getFailure().isEmpty()) {
        idle.put(id, last);
      }
    }
  }

  private void saveSoon() {
    unsaved = true;
    if (!saving && stored != null) {
      saving = true;
      long delay = SAVE_MILLIS + stored.value().getSerializedSize() / SAVED_BYTES_PER_MILLI;
      executor.schedule(this::save, delay, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * The progress of as many recently active webhooks as fit. Omitting one loses its statistics, but
   * no message: the next owner sends it all of its retained events.
   */
  private RangeDeliveries progress() {
    retireIdle();
    List<WebhookDelivery> all = new ArrayList<>(idle.values());
    running.values().forEach(dispatcher -> all.add(dispatcher.progress()));
    int bytes = RangeDeliveries.newBuilder().addAllWebhooks(all).build().getSerializedSize();
    int first = 0;
    while (bytes > MAX_SAVED_BYTES) {
      bytes -= all.get(first++).getSerializedSize();
    }
    return RangeDeliveries.newBuilder().addAllWebhooks(all.subList(first, all.size())).build();
  }

  private void save() {
    Versioned<RangeDeliveries> known = stored;
    if (closed || known == null) {
      return;
    }
    unsaved = false;
    call(() -> store.compareAndSet(rangeId, known.version(), progress()), this::saved);
  }

  private void saved(@Nullable Versioned<RangeDeliveries> written) {
    if (written == null) {
      // A conflict or an unknown outcome: read the current version for the next attempt.
      call(
          () -> store.read(rangeId),
          read -> {
            stored = read != null ? read : stored;
            executor.schedule(this::save, RETRY_MILLIS, TimeUnit.MILLISECONDS);
          });
      return;
    }
    stored = written;
    saving = false;
    if (!closed && unsaved) {
      saveSoon();
    }
  }

  /** Stops delivery, for example because the range has moved. */
  void close() {
    closed = true;
    source.unlisten(listener);
    running.values().forEach(WebhookDispatcher::stop);
    running.clear();
  }
}
