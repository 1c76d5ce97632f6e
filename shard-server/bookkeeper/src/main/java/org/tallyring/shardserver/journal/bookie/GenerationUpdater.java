package org.tallyring.shardserver.journal.bookie;

import java.io.IOException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.bookkeeper.bookie.CheckpointSource;
import org.apache.bookkeeper.bookie.CheckpointSource.Checkpoint;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.loop.LoggingScheduler;

/**
 * Checks a running bookie's metadata generation once a second, and raises it if any bookie has
 * stored entries since the last time. A bookie without new entries of its own must reject an old
 * copy of ZooKeeper too, or its auto-recovery would act on that copy.
 *
 * <p>An idle cluster does not raise it. A bookie that was down since before an old copy of
 * ZooKeeper was taken accepts that copy, and must still accept the newest copy afterwards.
 */
final class GenerationUpdater implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(GenerationUpdater.class);

  private static final long INTERVAL_SECONDS = 1;
  private static final long FINAL_UPDATE_TIMEOUT_SECONDS = 2;

  private final MetadataGuard guard;
  private final CheckpointSource journal;
  private final Consumer<RuntimeException> onFailure;
  private final ScheduledExecutorService thread = LoggingScheduler.daemon("metadata-guard");

  /** The journal position that the generation covers. Confined to the updater thread. */
  private Checkpoint covered;

  /**
   * The announcements that the generation covers; null before the first check. Confined likewise.
   */
  private @Nullable Integer coveredAnnouncements;

  private GenerationUpdater(
      MetadataGuard guard, CheckpointSource journal, Consumer<RuntimeException> onFailure) {
    this.guard = guard;
    this.journal = journal;
    this.onFailure = onFailure;
    covered = journal.newCheckpoint();
  }

  /**
   * Starts the updates.
   *
   * @param onFailure called when the metadata is stale or no longer lists the bookie, or cannot be
   *     checked because of a bug
   */
  static GenerationUpdater start(
      MetadataGuard guard, CheckpointSource journal, Consumer<RuntimeException> onFailure) {
    GenerationUpdater updater = new GenerationUpdater(guard, journal, onFailure);
    var _ =
        updater.thread.scheduleWithFixedDelay(
            updater::update, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
    return updater;
  }

  private void update() {
    try {
      Checkpoint position = journal.newCheckpoint();
      boolean written = position.compareTo(covered) != 0;
      int announcements = guard.announcements();
      if (written || (coveredAnnouncements != null && coveredAnnouncements != announcements)) {
        guard.advance();
      } else {
        guard.checkGeneration();
      }
      guard.checkCookie();
      coveredAnnouncements = announcements;
      if (written) {
        guard.announceWrites();
        covered = position;
      }
    } catch (KeeperException e) {
      log.debug("Cannot check the metadata generation; retrying", e);
    } catch (IOException e) {
      log.warn("Cannot store the metadata generation; check the bookie's disk: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      onFailure.accept(e);
    }
  }

  /** Runs a final update if ZooKeeper is reachable, then stops. */
  @Override
  public void close() {
    boolean connected = guard.isConnected();
    if (connected) {
      thread.execute(this::update);
    }
    thread.shutdown();
    try {
      if (!connected || !thread.awaitTermination(FINAL_UPDATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        thread.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
