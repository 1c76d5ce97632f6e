package org.tallyring.standalone;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Keeps other processes off a directory for as long as this one lives. It also proves that an
 * earlier process there is dead, so that what that one left registered may be replaced at once.
 */
public final class DirectoryLock implements AutoCloseable {

  private final FileChannel file;

  private DirectoryLock(FileChannel file) {
    this.file = file;
  }

  /**
   * Creates the directory if it is absent, and locks it until this is closed or the process ends.
   *
   * @param setting what names the directory
   * @param name of the file that is locked: who shares a directory with others has one of its own
   * @throws IOException if it cannot be used, or another process uses it
   */
  public static DirectoryLock take(String setting, Path directory, String name) throws IOException {
    Files.createDirectories(directory);
    FileChannel file =
        FileChannel.open(
            directory.resolve(name), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    if (!isTaken(file)) {
      file.close();
      throw new IOException(
          ("%s: %s is in use by another process; stop that process, or"
                  + " choose another directory")
              .formatted(setting, directory));
    }
    return new DirectoryLock(file);
  }

  private static boolean isTaken(FileChannel file) throws IOException {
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
