package org.tallyring.node.zookeeper;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directory of a voter that may start without its volume. A leader then fills the mount point,
 * and at the next such start the voter would take that old copy for its data, and vote with it.
 */
public final class EmptyDirectory implements AutoCloseable {

  private final Path data;
  private final boolean wasEmpty;
  private volatile boolean unmounted;

  /** Inspects a data directory before its server starts. Close this after that server. */
  public EmptyDirectory(Path dataDir) throws IOException {
    data = dataDir.resolve("version-2");
    wasEmpty = !Files.isDirectory(data) || !hasTransactions(data);
  }

  /** A server that has never been synchronized has only the snapshot of transaction 0. */
  private static boolean hasTransactions(Path data) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(data, "{log,snapshot}.[1-9a-f]*")) {
      return files.iterator().hasNext();
    }
  }

  /** Notes that the node's other data is missing too. */
  public void noteUnmounted() {
    unmounted = true;
  }

  /** Deletes what the server has stored without its volume. */
  @Override
  public void close() throws IOException {
    if (wasEmpty && unmounted) {
      MoreFiles.deleteRecursively(data, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }
}
