package org.tallyring.proto.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Replaces and deletes files so that the change survives a power failure. */
public final class DurableFiles {

  private static final String TEMPORARY = ".tallyring-";

  private DurableFiles() {}

  /** Replaces a file's content atomically, with the default permissions. */
  public static void write(Path file, byte[] content) throws IOException {
    write(file, content, null);
  }

  /**
   * Replaces a file's content atomically, and creates missing directories.
   *
   * @param permissions such as {@code rw-r-----}, whatever the umask; ignored without POSIX
   */
  public static void write(Path file, byte[] content, @Nullable String permissions)
      throws IOException {
    createParents(file);
    // A fixed name could be a file that the operator has staged. createTempFile uses the mode 0600.
    Path temporary =
        permissions == null
            ? file.resolveSibling(TEMPORARY + UUID.randomUUID() + ".tmp")
            : Files.createTempFile(parent(file), TEMPORARY, ".tmp");
    try {
      Files.write(temporary, content);
      if (permissions != null && isPosix(file)) {
        Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString(permissions));
      }
      replace(temporary, file);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Renames a complete temporary file or directory atomically, and creates missing directories. */
  public static void replace(Path temporary, Path file) throws IOException {
    try (Stream<Path> tree = Files.walk(temporary)) {
      for (Path path : tree.toList()) {
        sync(path);
      }
    }
    createParents(file);
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    sync(parent(file));
  }

  /** Deletes a file if it exists. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      sync(parent(file));
    }
  }

  private static void createParents(Path path) throws IOException {
    Path parent = parent(path);
    if (!Files.isDirectory(parent)) {
      createParents(parent);
      Files.createDirectories(parent);
      sync(parent(parent));
    }
  }

  /** Only POSIX systems can fsync a directory, or a file that is open for reading. */
  private static void sync(Path path) throws IOException {
    if (isPosix(path) || !Files.isDirectory(path)) {
      try (FileChannel channel =
          FileChannel.open(
              path, isPosix(path) ? StandardOpenOption.READ : StandardOpenOption.WRITE)) {
        channel.force(true);
      }
    }
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  private static Path parent(Path path) {
    return Objects.requireNonNull(path.toAbsolutePath().getParent());
  }
}
