package org.tallyring.standalone;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.persistence.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the snapshots and logs of a ZooKeeper server that newer snapshots have made superfluous.
 * ZooKeeper's own {@code DatadirCleanupManager} does the same, and tells of each file on standard
 * output, which belongs to the command that was called.
 */
final class ZooKeeperFiles implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ZooKeeperFiles.class);

  private static final int SNAPSHOTS_KEPT = 3;
  private static final int EVERY_HOURS = 1;

  private final Path directory;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          task -> {
            Thread thread = new Thread(task, "zookeeper-files");
            thread.setDaemon(true);
            return thread;
          });

  /** Deletes nothing before {@link #start()}. */
  ZooKeeperFiles(Path directory) {
    this.directory = directory;
  }

  /** Looks now, and each hour. */
  void start() {
    timer.scheduleAtFixedRate(this::look, 0, EVERY_HOURS, TimeUnit.HOURS);
  }

  private void look() {
    try {
      deleteOld();
    } catch (IOException | RuntimeException e) {
      log.warn("{}: cannot delete old ZooKeeper files; retrying in an hour", directory, e);
    }
  }

  /** Keeps the newest snapshots that can be read, and the logs from the oldest of them on. */
  void deleteOld() throws IOException {
    File root = directory.toFile();
    FileTxnSnapLog files = new FileTxnSnapLog(root, root);
    try {
      List<File> kept = files.findNValidSnapshots(SNAPSHOTS_KEPT);
      if (kept.size() < SNAPSHOTS_KEPT) {
        return;
      }
      long oldest = Util.getZxidFromName(kept.get(kept.size() - 1).getName(), "snapshot");
      Set<File> needed = Set.of(files.getSnapshotLogs(oldest));
      try (var found = Files.newDirectoryStream(files.getSnapDir().toPath())) {
        for (Path file : found) {
          if (isBefore(oldest, file) && !needed.contains(file.toFile())) {
            Files.delete(file);
          }
        }
      }
    } finally {
      files.close();
    }
  }

  private static boolean isBefore(long transaction, Path file) {
    String name = file.getFileName().toString();
    String kind = name.startsWith("log.") ? "log" : "snapshot";
    // -1 is the answer for whatever is neither.
    long first = Util.getZxidFromName(name, kind);
    return first >= 0 && first < transaction;
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
