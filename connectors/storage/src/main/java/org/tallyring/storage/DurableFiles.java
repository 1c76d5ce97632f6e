package org.tallyring.storage;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/** Replaces and deletes files so that the change survives a power failure. */
public final class DurableFiles {

  private DurableFiles() {}

  /** Renames a complete temporary file atomically, and creates missing directories. */
  public static void replace(Path temporary, Path file) throws IOException {
    try (FileChannel content = FileChannel.open(temporary, StandardOpenOption.WRITE)) {
      content.force(true);
    }
    createParents(file);
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    syncEntry(file);
  }

  /** Deletes a file if it exists. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      syncEntry(file);
    }
  }

  private static void createParents(Path path) throws IOException {
    Path parent = parent(path);
    if (!Files.isDirectory(parent)) {
      createParents(parent);
      Files.createDirectories(parent);
      syncEntry(parent);
    }
  }

  /** Fsyncs the directory that contains a path. Only POSIX systems can open a directory. */
  private static void syncEntry(Path path) throws IOException {
    if (path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      try (FileChannel directory = FileChannel.open(parent(path))) {
        directory.force(true);
      }
    }
  }

  private static Path parent(Path path) {
    return Objects.requireNonNull(path.toAbsolutePath().getParent());
  }
}
