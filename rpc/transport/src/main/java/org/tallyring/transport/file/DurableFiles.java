package org.tallyring.transport.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates, replaces and deletes files so that the change survives a power failure. */
public final class DurableFiles {

  private static final String TEMPORARY = ".tallyring-";

  private DurableFiles() {}

  /** Replaces a file's content atomically, in UTF-8 and with the default permissions. */
  public static void write(Path file, String text) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8), null);
  }

  /**
   * Replaces a file's content atomically, and creates missing directories.
   *
   * @param permissions such as {@code rw-r-----}, whatever the umask; ignored without POSIX
   */
  public static void write(Path file, byte[] content, @Nullable String permissions)
      throws IOException {
    createDirectories(parent(file));
    // A fixed name could be a file that the operator has staged. createTempFile uses the mode 0600.
    Path temporary =
        permissions == null
            ? temporaryFor(file)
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

  /** Returns an unused path next to a file, for {@link #replace}. */
  public static Path temporaryFor(Path file) {
    return file.resolveSibling(TEMPORARY + UUID.randomUUID() + ".tmp");
  }

  /** Whether a file is what an interrupted write has left behind. */
  public static boolean isTemporary(Path file) {
    return String.valueOf(file.getFileName()).startsWith(TEMPORARY);
  }

  /** Renames a complete temporary file or directory atomically, and creates missing directories. */
  public static void replace(Path temporary, Path file) throws IOException {
    syncTree(temporary);
    createDirectories(parent(file));
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    sync(parent(file));
  }

  /** Deletes a file if it exists. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      sync(parent(file));
    }
  }

  /** Creates a directory and its parents, unless they exist. */
  public static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      if (Files.notExists(parent(directory))) {
        createDirectories(parent(directory));
      }
      Files.createDirectories(directory);
      sync(parent(directory));
    }
  }

  /** Makes a file, link or directory durable that was written by other means, such as a library. */
  public static void persist(Path path) throws IOException {
    syncTree(path);
    sync(parent(path));
  }

  private static void syncTree(Path root) throws IOException {
    try (Stream<Path> tree = Files.walk(root)) {
      for (Path path : tree.toList()) {
        sync(path);
      }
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
