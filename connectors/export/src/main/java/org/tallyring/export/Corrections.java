package org.tallyring.export;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.DelayQueue;
import java.util.concurrent.Delayed;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.connection.ServerConnection;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.v1.AdminServiceGrpc;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.WindowCorrected;
import org.tallyring.proto.window.Windows;

/**
 * The final windows of a namespace that change, as its ranges tell it. They only say where to look:
 * what is written follows from the windows themselves, so an event too many does no harm.
 */
final class Corrections implements AutoCloseable {

  /** How long it takes until every view of a ranking has what an event tells of. */
  private static final Duration VIEWS = Duration.ofMillis(1_100);

  /** A window that is corrected again and again is looked at once for each of these. */
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Ranges without an owner tell where they are when they have one. */
  private static final Duration FIRST_TOKEN = Duration.ofSeconds(10);

  private static final Duration POLL = Duration.ofSeconds(1);

  private final ServerConnection connection;
  private final String namespace;
  private final DelayQueue<Correction> queue = new DelayQueue<>();
  private final Set<Correction> queued = ConcurrentHashMap.newKeySet();
  private final CountDownLatch watching = new CountDownLatch(1);
  private String token = "";
  private volatile long knownDefinition;
  private volatile boolean everythingNew;
  private volatile @Nullable CliException failure;

  private record Correction(MetricWindow window, long tick) implements Delayed {

    @Override
    public long getDelay(TimeUnit unit) {
      long due = (tick + 1) * TICK_NANOS + VIEWS.toNanos();
      return unit.convert(due - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }

  /**
   * Begins to watch.
   *
   * @param connection its own, closed with it
   */
  Corrections(ServerConnection connection, String namespace) {
    this.connection = connection;
    this.namespace = namespace;
    Thread thread = new Thread(this::watch, "watch-corrections");
    thread.setDaemon(true);
    thread.start();
  }

  private void watch() {
    WatchEventsRequest.Builder request =
        WatchEventsRequest.newBuilder()
            .setNamespace(namespace)
            .addKinds(EventKind.EVENT_KIND_WINDOW_CORRECTED)
            .addKinds(EventKind.EVENT_KIND_METRICS_UPDATED)
            .addKinds(EventKind.EVENT_KIND_SNAPSHOT_RESTORED);
    try {
      connection.follow(
          () ->
              AdminServiceGrpc.newBlockingStub(connection.channel())
                  .watchEvents(request.setResumeToken(token).build()),
          this::take,
          waiting -> {});
    } catch (CliException e) {
      failure = e;
      watching.countDown();
    }
  }

  private void take(WatchEventsResponse response) {
    // Before there is a token nobody knows what was missed.
    if (response.getGapsCount() > 0 || (token.isEmpty() && !response.getResumeToken().isEmpty())) {
      everythingNew = true;
    }
    response.getEventsList().forEach(this::take);
    if (!response.getResumeToken().isEmpty()) {
      token = response.getResumeToken();
      watching.countDown();
    }
  }

  private void take(Event event) {
    if (event.hasWindowCorrected()) {
      WindowCorrected corrected = event.getWindowCorrected();
      Windows.level(corrected.getWindow())
          .map(level -> new MetricWindow(event.getMetric(), level, corrected.getStartMillis()))
          .map(window -> new Correction(window, System.nanoTime() / TICK_NANOS))
          .filter(queued::add)
          .ifPresent(queue::add);
    } else if (event.getMetricsUpdated().getRevision() > knownDefinition
        || event.hasSnapshotRestored()) {
      everythingNew = true;
    }
  }

  /**
   * Everything is about to be looked at: what was told until now is of no interest any more. Waits
   * until later changes will be told of.
   *
   * @param definition the revision of the namespace's definition that is known
   */
  void forget(long definition) {
    try {
      if (!watching.await(FIRST_TOKEN.toMillis(), TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    knownDefinition = definition;
    everythingNew = false;
  }

  /** Whether more has changed than single windows, or may have. */
  boolean isEverythingNew() {
    return everythingNew;
  }

  /**
   * The next window to look at; null if there is none within a second.
   *
   * @throws CliException if nothing will be told of any more
   */
  @Nullable MetricWindow next() {
    @Nullable CliException ended = failure;
    if (ended != null) {
      throw ended;
    }
    try {
      @Nullable Correction next = queue.poll(POLL.toMillis(), TimeUnit.MILLISECONDS);
      if (next == null) {
        return null;
      }
      queued.remove(next);
      return next.window();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CliException.failed("interrupted", e);
    }
  }

  @Override
  public void close() {
    connection.close();
  }
}
