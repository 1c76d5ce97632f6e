package org.tallyring.node.zookeeper;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;
import org.apache.zookeeper.server.persistence.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.transport.file.DurableFiles;

/**
 * Purges a ZooKeeper server's old snapshots and transaction logs. ZooKeeper's own {@code
 * DatadirCleanupManager} prints each deleted file to standard output, which is reserved for the
 * command's output.
 */
final class ZooKeeperFiles implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ZooKeeperFiles.class);

  private static final int RETAINED_SNAPSHOTS = 3;
  private static final int PURGE_INTERVAL_HOURS = 1;

  private final Path directory;
  private final ScheduledExecutorService timer = LoggingScheduler.daemon("zookeeper-files");

  /** Deletes nothing before {@link #start()}. */
  ZooKeeperFiles(Path directory) {
    this.directory = directory;
  }

  /**
   * Fsyncs the snapshot that a server has just taken or loaded. ZooKeeper does not, although it
   * cannot replay its log without one.
   */
  static void persistSnapshot(FileTxnSnapLog files) throws IOException {
    File snapshot = files.findMostRecentSnapshot();
    DurableFiles.persist((snapshot == null ? files.getSnapDir() : snapshot).toPath());
  }

  /** Purges now, and then every hour. */
  void start() {
    timer.scheduleAtFixedRate(this::purge, 0, PURGE_INTERVAL_HOURS, TimeUnit.HOURS);
  }

  private void purge() {
    try {
      deleteOld();
    } catch (IOException | RuntimeException e) {
      log.warn("{}: cannot delete old ZooKeeper files; retrying in an hour", directory, e);
    }
  }

  /** Retains the newest valid snapshots, and the logs needed to replay from the oldest of them. */
  void deleteOld() throws IOException {
    File root = directory.toFile();
    FileTxnSnapLog files = new FileTxnSnapLog(root, root);
    try {
      List<File> retained = files.findNValidSnapshots(RETAINED_SNAPSHOTS);
      if (retained.size() < RETAINED_SNAPSHOTS) {
        return;
      }
      long oldest = Util.getZxidFromName(retained.get(retained.size() - 1).getName(), "snapshot");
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

  private static boolean isBefore(long zxid, Path file) {
    String name = file.getFileName().toString();
    String kind = name.startsWith("log.") ? "log" : "snapshot";
    // The zxid is -1 for any other file.
    long first = Util.getZxidFromName(name, kind);
    return first >= 0 && first < zxid;
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
