package org.tallyring.node;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.tallyring.node.zookeeper.ZooKeeperSeed;
import org.tallyring.transport.file.DurableFiles;

/** A directory with the data of one cluster on this machine, locked while this process uses it. */
public record DataDirectory(Path root, DirectoryLock lock) implements AutoCloseable {

  /** This file marks data that the demo has created. */
  private static final String DEMO = "created-by-tallyring-demo";

  /**
   * Creates the directory if it is absent, and locks it.
   *
   * @throws IOException if it cannot be used, or another process uses it
   */
  static DataDirectory lock(Path root) throws IOException {
    return new DataDirectory(root, DirectoryLock.take("data", root, "lock"));
  }

  /**
   * Assigns a directory without data to the demo or to real counts. Generated counts cannot be told
   * from real ones later, so a directory with data keeps its purpose.
   *
   * @throws IOException if it has data of the other kind, or another process uses it
   */
  public static void dedicate(Path root, boolean toDemo) throws IOException {
    try (DataDirectory data = lock(root)) {
      Path marker = root.resolve(DEMO);
      if (!Files.exists(data.zooKeeper()) && !Files.exists(data.bookie())) {
        if (toDemo) {
          DurableFiles.write(marker, "");
        } else if (Files.isRegularFile(marker)) {
          DurableFiles.delete(marker);
        }
      } else if (!toDemo) {
        rejectDemoData(root);
      } else if (!Files.isRegularFile(marker)) {
        throw new IOException(
            root
                + " has data that may include real counts, which the demo would distort. Give the"
                + " demo a new directory with --data, or omit that option");
      }
    }
  }

  private static void rejectDemoData(Path root) throws IOException {
    if (Files.isRegularFile(root.resolve(DEMO))) {
      throw new IOException(
          root
              + " has the generated counts of the demo, and only `tally standalone --demo` can use"
              + " it. Choose another directory for real counts");
    }
  }

  /**
   * Locks the directory of a standalone that has run before.
   *
   * @throws IOException if it has no such data or that of the demo, or the standalone is running
   */
  public static DataDirectory lockExisting(Path root) throws IOException {
    if (!ZooKeeperSeed.hasData(root.resolve("zookeeper"))
        || !Files.isDirectory(root.resolve("bookie"))) {
      throw new IOException(
          root + " has no data of a standalone. Pass the directory of `tally standalone --data`");
    }
    rejectDemoData(root);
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
