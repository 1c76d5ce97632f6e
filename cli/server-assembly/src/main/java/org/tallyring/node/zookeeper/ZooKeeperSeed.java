package org.tallyring.node.zookeeper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.transport.file.DurableFiles;

/**
 * Copies the data of a stopped ZooKeeper server, so that an ensemble can continue from it. Every
 * server needs the copy: two empty ones could form a quorum, and the third would adopt their state.
 */
public final class ZooKeeperSeed {

  /** The subdirectory with ZooKeeper's snapshots and transaction logs. */
  private static final String DATA = "version-2";

  private ZooKeeperSeed() {}

  /** Whether a ZooKeeper server has stored data in a directory. */
  public static boolean hasData(Path directory) throws IOException {
    return !files(directory.resolve(DATA)).isEmpty();
  }

  private static List<Path> files(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  /**
   * Copies the data atomically, unless the target has data already.
   *
   * @throws IOException if neither directory has data
   */
  public static void copyIfEmpty(Path seed, Path target) throws IOException {
    if (hasData(target)) {
      return;
    }
    if (!hasData(seed)) {
      throw new IOException(
          "neither %s nor the seed %s has ZooKeeper data. Copy the seed to this host. To replace a lost disk while the other servers run, remove zookeeper.seed-dir"
              .formatted(target, seed));
    }
    Path partial = target.resolve(DATA + ".partial");
    DurableFiles.createDirectories(partial);
    for (Path leftover : files(partial)) {
      Files.delete(leftover);
    }
    for (Path file : files(seed.resolve(DATA))) {
      Files.copy(file, partial.resolve(file.getFileName()));
    }
    Files.deleteIfExists(target.resolve(DATA));
    DurableFiles.replace(partial, target.resolve(DATA));
  }
}
