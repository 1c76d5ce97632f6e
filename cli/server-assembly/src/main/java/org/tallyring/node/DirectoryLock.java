package org.tallyring.node;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.tallyring.transport.file.DurableFiles;

/**
 * An exclusive inter-process lock on a directory. Holding it also proves that the previous holder
 * is dead, so that its registrations can be replaced at once.
 */
public final class DirectoryLock implements AutoCloseable {

  private final FileChannel file;

  private DirectoryLock(FileChannel file) {
    this.file = file;
  }

  /**
   * Creates the directory if it is absent, and locks it until this is closed or the process ends.
   *
   * @param setting the setting that names the directory, for error messages
   * @param name the lock file; components that share a directory each use their own
   * @throws IOException if the directory is unusable, or locked by another process
   */
  public static DirectoryLock take(String setting, Path directory, String name) throws IOException {
    DurableFiles.createDirectories(directory);
    FileChannel file =
        FileChannel.open(
            directory.resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (!tryAcquire(file)) {
      file.close();
      throw new IOException(
          ("%s: %s is in use by another process; stop that process, or"
                  + " choose another directory")
              .formatted(setting, directory));
    }
    return new DirectoryLock(file);
  }

  private static boolean tryAcquire(FileChannel file) throws IOException {
    try {
      return file.tryLock() != null;
    } catch (OverlappingFileLockException byThisProcess) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
