package org.tallyring.node;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.tallyring.node.zookeeper.ZooKeeperSeed;

/** A directory with the data of one cluster on this machine, locked while this process uses it. */
public record DataDirectory(Path root, DirectoryLock lock) implements AutoCloseable {

  /**
   * Creates the directory if it is absent, and locks it.
   *
   * @throws IOException if it cannot be used, or another process uses it
   */
  static DataDirectory lock(Path root) throws IOException {
    return new DataDirectory(root, DirectoryLock.take("data", root, "lock"));
  }

  /**
   * Locks the directory of a standalone that has run before.
   *
   * @throws IOException if it has no such data, or the standalone is running
   */
  public static DataDirectory lockExisting(Path root) throws IOException {
    if (!ZooKeeperSeed.hasData(root.resolve("zookeeper"))
        || !Files.isDirectory(root.resolve("bookie"))) {
      throw new IOException(
          root + " has no data of a standalone. Pass the directory of `tally standalone --data`");
    }
    try {
      return lock(root);
    } catch (FileSystemException inaccessible) {
      throw inaccessible;
    } catch (IOException locked) {
      throw new IOException(root + " is in use. Stop the standalone first", locked);
    }
  }

  public Path zooKeeper() {
    return root.resolve("zookeeper");
  }

  public Path bookie() {
    return root.resolve("bookie");
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
