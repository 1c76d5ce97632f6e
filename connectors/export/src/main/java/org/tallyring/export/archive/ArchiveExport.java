package org.tallyring.export.archive;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.ConnectorException;
import org.tallyring.connection.ServerConnection;
import org.tallyring.proto.error.Errors;
import org.tallyring.proto.v1.ErrorReason;
import org.tallyring.storage.ObjectStore;
import org.tallyring.storage.StoreException;

/** Keeps the event archive of a namespace up to date. Only {@link #stop} is thread-safe. */
public final class ArchiveExport {

  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration FOLLOW_RETRY_TIMEOUT = Duration.ofDays(365);
  private static final Duration STORE_RETRY_DELAY = Duration.ofSeconds(10);

  /**
   * The options of an export.
   *
   * @param retention how far the archive may lag before the journals expire; 0 to release them at
   *     the end
   * @param interval the pause between two updates; null for a single one
   */
  public record Settings(
      String namespace, Duration retention, @Nullable Duration interval, boolean skipsGap) {
    Duration retentionWhileRunning() {
      return retention.isZero() ? Duration.ofDays(1) : retention;
    }
  }

  /** Receives the progress of an export. */
  public interface Listener {
    /** Reports about how many rows the archive has. */
    void progress(long rows);

    void wrote(String file, long rows);

    /** Reports that everything up to an acceptance time is in the files. */
    void caughtUp(Instant until);

    void note(String message);
  }

  private final Supplier<ServerConnection> connections;
  private final Supplier<ObjectStore> stores;
  private final Settings settings;
  private final Listener listener;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private boolean hasCaughtUp;

  public ArchiveExport(
      Supplier<ServerConnection> connections,
      Supplier<ObjectStore> stores,
      Settings settings,
      Listener listener) {
    this.connections = connections;
    this.stores = stores;
    this.settings = settings;
    this.listener = listener;
  }

  /** Updates the archive once, or periodically until {@link #stop}. */
  public void run() {
    try (ServerConnection connection = connections.get()) {
      ArchiveCalls cluster =
          new ArchiveCalls(
              connection,
              settings.interval == null ? RETRY_TIMEOUT : FOLLOW_RETRY_TIMEOUT,
              listener::note);
      cluster.connect();
      while (!attempt(cluster)) {
        // A stop only shortens the delay: the next attempt is then the last.
        boolean _ = Uninterruptibles.awaitUninterruptibly(stopped, STORE_RETRY_DELAY);
      }
    }
  }

  /** Ends the export after one more update. */
  public void stop() {
    stopped.countDown();
  }

  /** Returns false to start again from the last commit. */
  private boolean attempt(ArchiveCalls cluster) {
    ObjectStore store = stores.get();
    try (store) {
      store.lock();
      ArchiveWriter writer = new ArchiveWriter(new Archive(store), settings, cluster, listener);
      update(writer);
      for (boolean last = false; settings.interval != null && !last; ) {
        last = Uninterruptibles.awaitUninterruptibly(stopped, settings.interval);
        update(writer);
      }
      if (settings.retention.isZero()) {
        writer.release();
      }
      return true;
    } catch (ObjectStore.LockedException e) {
      throw ConnectorException.failed(
          "--to: " + store.describe("") + " is locked by another export; run one at a time", e);
    } catch (IOException e) {
      String problem = "cannot write " + store.describe("") + ": " + StoreException.explain(e);
      if (!hasCaughtUp || settings.interval == null || stopped.getCount() == 0) {
        throw ConnectorException.failed(
            "--to: " + problem + ", then run the export again to resume", e);
      }
      listener.note(problem + "; retrying");
      return false;
    } catch (ConnectorException failure) {
      if (Errors.reasonOf(failure) != ErrorReason.ERROR_REASON_JOURNAL_NOT_KEPT) {
        throw failure;
      }
      // The hold has expired during an update. The next one names the gap.
      return false;
    }
  }

  private void update(ArchiveWriter writer) throws IOException {
    writer.catchUp();
    hasCaughtUp = true;
    listener.caughtUp(Instant.ofEpochMilli(writer.untilMillis()));
  }
}
