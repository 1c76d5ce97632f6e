package org.tallyring.node.demo;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.client.TallyringClient;
import org.tallyring.proto.v1.SetThresholdRequest;

/**
 * Records a generated shop on a background thread: today first, then nine weeks of history from the
 * newest day back, and live traffic every second.
 *
 * <p>Every start generates all of it again. The cluster drops what it has as duplicates, see {@link
 * Slot}, so a restart fills in only what is missing.
 */
public final class DemoShop implements AutoCloseable {

  /** The namespace that is keyed by product. */
  public static final String NAMESPACE = DemoSchema.SHOP;

  private static final Logger log = LoggerFactory.getLogger(DemoShop.class);

  /** The web UI reports loading until this many days have visits. */
  private static final int HISTORY_DAYS = 63;

  /**
   * The shop was down for some hours. A later start cannot fill them, because their positions are
   * past.
   */
  private static final int OUTAGE_DAYS_AGO = 2;

  private static final int OUTAGE_FROM = 9 * Slot.HOUR;
  private static final int OUTAGE_UNTIL = 19 * Slot.HOUR;

  private static final long POLL_MILLIS = 200;
  private static final long STOP_MILLIS = 5_000;

  private final Function<String, TallyringClient> clients;
  private final Consumer<SetThresholdRequest> setThreshold;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Thread thread =
      new ThreadFactoryBuilder()
          .setNameFormat("demo-shop")
          .setDaemon(true)
          .build()
          .newThread(this::run);
  private volatile String status = loading(0);

  private DemoShop(
      Function<String, TallyringClient> clients, Consumer<SetThresholdRequest> setThreshold) {
    this.clients = clients;
    this.setThreshold = setThreshold;
  }

  /**
   * Starts recording, and returns at once.
   *
   * @param clients creates a client for a namespace, which the shop closes
   * @param setThreshold sets a threshold rule, for which the client has no method
   */
  public static DemoShop start(
      Function<String, TallyringClient> clients, Consumer<SetThresholdRequest> setThreshold) {
    DemoShop shop = new DemoShop(clients, setThreshold);

    shop.thread.start();
    return shop;
  }

  /** The progress of loading, for display. */
  public String status() {
    return status;
  }

  private static String loading(int days) {
    return days < HISTORY_DAYS
        ? "loading history, " + days + " of " + HISTORY_DAYS + " days"
        : HISTORY_DAYS + " days of history loaded";
  }

  private void run() {
    try (TallyringClient shop = clients.apply(DemoSchema.SHOP)) {
      DemoSchema.define(shop.namespaces(), setThreshold);
      try (TallyringClient users = clients.apply(DemoSchema.USERS);
          TrafficRecorder products = new TrafficRecorder(new ShopTraffic(), shop);
          TrafficRecorder visits = new TrafficRecorder(new UserTraffic(), users)) {
        recordUntilStopped(List.of(products, visits), new CatalogWriter(shop));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      if (stopped.getCount() > 0) {
        status = "stopped: " + e.getMessage();
        log.warn("the demo traffic stopped; restart the server to resume it: {}", e.getMessage());
      }
    }
  }

  private void recordUntilStopped(List<TrafficRecorder> recorders, CatalogWriter catalog)
      throws InterruptedException {
    long midnight = Instant.now().getEpochSecond() / Slot.DAY * Slot.DAY;
    long recordedUntil = midnight;
    int days = 0;
    do {
      // Positions must not fall, even if the clock is set back.
      long now = Math.max(recordedUntil, Instant.now().getEpochSecond());
      for (TrafficRecorder recorder : recorders) {
        recorder.record(recordedUntil, now, now);
      }
      recordedUntil = now;
      catalog.update(now);
      if (days < HISTORY_DAYS) {
        days++;
        long start = midnight - (long) days * Slot.DAY;
        for (TrafficRecorder recorder : recorders) {
          if (days == OUTAGE_DAYS_AGO) {
            recorder.record(start, start + OUTAGE_FROM, now);
          }
          recorder.record(
              start + (days == OUTAGE_DAYS_AGO ? OUTAGE_UNTIL : 0), start + Slot.DAY, now);
        }
        status = loading(days);
      }
    } while (!stopped.await(days < HISTORY_DAYS ? 0 : POLL_MILLIS, TimeUnit.MILLISECONDS));
  }

  @Override
  public void close() {
    stopped.countDown();
    try {
      thread.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
