package org.tallyring.standalone;

import java.io.IOException;
import java.nio.file.Path;

/** A directory with the data of one cluster on this machine, locked while this process uses it. */
record DataDirectory(Path root, DirectoryLock lock) implements AutoCloseable {

  /**
   * Creates the directory if it is absent, and locks it.
   *
   * @throws IOException if it cannot be used, or another process uses it
   */
  static DataDirectory lock(Path root) throws IOException {
    return new DataDirectory(root, DirectoryLock.take("data", root, "lock"));
  }

  Path zooKeeper() {
    return root.resolve("zookeeper");
  }

  Path bookie() {
    return root.resolve("bookie");
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
