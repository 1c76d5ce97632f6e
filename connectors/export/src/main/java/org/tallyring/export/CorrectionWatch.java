package org.tallyring.export;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.DelayQueue;
import java.util.concurrent.Delayed;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.v1.Event;
import org.tallyring.proto.v1.EventKind;
import org.tallyring.proto.v1.WatchEventsRequest;
import org.tallyring.proto.v1.WatchEventsResponse;
import org.tallyring.proto.v1.WindowCorrected;
import org.tallyring.proto.window.Windows;

/**
 * Watches a namespace's events for corrections of final windows. An event only identifies a window
 * to check. The exported rows come from a query, so a spurious event is harmless.
 */
final class CorrectionWatch implements AutoCloseable {

  /** The delay until every ranking view reflects an event. */
  private static final Duration VIEW_REFRESH_DELAY = Duration.ofMillis(1_100);

  /** Debounces events: a repeatedly corrected window is checked once per tick. */
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The wait for the first resume token. A range without an owner reports its position only once it
   * has one.
   */
  private static final Duration FIRST_TOKEN_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(1);

  private final ServerConnection connection;
  private final String namespace;
  private final DelayQueue<Correction> queue = new DelayQueue<>();
  private final Set<Correction> queued = ConcurrentHashMap.newKeySet();
  private final CountDownLatch watching = new CountDownLatch(1);
  private String token = "";
  private volatile long knownRevision;
  private volatile boolean rescanNeeded;
  private volatile @Nullable ConnectorException failure;

  private record Correction(MetricWindow window, long tick) implements Delayed {

    @Override
    public long getDelay(TimeUnit unit) {
      long due = (tick + 1) * TICK_NANOS + VIEW_REFRESH_DELAY.toNanos();
      return unit.convert(due - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }

  /**
   * Starts the watcher thread.
   *
   * @param connection a dedicated connection, closed by {@link #close}
   */
  CorrectionWatch(ServerConnection connection, String namespace) {
    this.connection = connection;
    this.namespace = namespace;
    new ThreadFactoryBuilder()
        .setNameFormat("watch-corrections")
        .setDaemon(true)
        .build()
        .newThread(this::watch)
        .start();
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
          () -> connection.adminStub().watchEvents(request.setResumeToken(token).build()),
          this::handle,
          waiting -> {});
    } catch (ConnectorException e) {
      failure = e;
      watching.countDown();
    }
  }

  private void handle(WatchEventsResponse response) {
    // Events before the first resume token may have been missed.
    if (response.getGapsCount() > 0 || (token.isEmpty() && !response.getResumeToken().isEmpty())) {
      rescanNeeded = true;
    }
    response.getEventsList().forEach(this::handle);
    if (!response.getResumeToken().isEmpty()) {
      token = response.getResumeToken();
      watching.countDown();
    }
  }

  private void handle(Event event) {
    if (event.hasWindowCorrected()) {
      WindowCorrected corrected = event.getWindowCorrected();
      Windows.level(corrected.getWindow())
          .map(level -> new MetricWindow(event.getMetric(), level, corrected.getStartMillis()))
          .map(window -> new Correction(window, System.nanoTime() / TICK_NANOS))
          .filter(queued::add)
          .ifPresent(queue::add);
    } else if (event.getMetricsUpdated().getRevision() > knownRevision
        || event.hasSnapshotRestored()) {
      rescanNeeded = true;
    }
  }

  /**
   * Clears the rescan flag before a full scan. First waits until the watch is established, so that
   * later changes are reported. If that times out, the flag is unchanged.
   *
   * @param definitionRevision the revision of the namespace definition that the scan uses
   */
  void beginScan(long definitionRevision) {
    try {
      if (!watching.await(FIRST_TOKEN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    knownRevision = definitionRevision;
    rescanNeeded = false;
  }

  /** Whether events may have been missed, the metrics changed or a snapshot was restored. */
  boolean isRescanNeeded() {
    return rescanNeeded;
  }

  /**
   * Returns the next window to check, or null if none is due within a second.
   *
   * @throws ConnectorException if the watch has failed permanently
   */
  @Nullable MetricWindow next() {
    @Nullable ConnectorException watchFailure = failure;
    if (watchFailure != null) {
      throw watchFailure;
    }
    try {
      @Nullable Correction next = queue.poll(POLL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      if (next == null) {
        return null;
      }
      queued.remove(next);
      return next.window();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ConnectorException.failed("interrupted", e);
    }
  }

  @Override
  public void close() {
    connection.close();
  }
}
