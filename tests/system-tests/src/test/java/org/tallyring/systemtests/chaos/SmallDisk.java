package org.tallyring.systemtests.chaos;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/** A small tmpfs that tests can fill completely. */
public final class SmallDisk implements AutoCloseable {

  /**
   * Enough for a bookie's journals and entry logs during an hour of load, plus its reserve. A
   * bookie that is killed repeatedly collects little garbage: it filled 512 MiB in 40 minutes.
   */
  private static final String SIZE = "1536m";

  /** More than a bookie writes while its disk is resized. */
  private static final int BALLAST_BYTES = 24 << 20;

  private static final int CHUNK_BYTES = 1 << 16;

  private final Path directory;

  private final String size;

  private SmallDisk(Path directory, String size) {
    this.size = size;
    this.directory = directory;
  }

  /** Mounts a new disk. Returns empty if mounting fails; it requires Linux and root. */
  public static Optional<SmallDisk> mount() {
    return mount(SIZE);
  }

  /** As {@link #mount()}, with a size such as {@code 128m}. */
  public static Optional<SmallDisk> mount(String size) {
    try {
      Path directory = Files.createTempDirectory("tallyring-disk");
      if (run("mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", directory.toString()) == 0) {
        return Optional.of(new SmallDisk(directory, size));
      }
      Files.delete(directory);
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public Path directory() {
    return directory;
  }

  private Path ballast() {
    return directory.resolve("ballast");
  }

  /**
   * Uses up all free space. It shrinks the disk first, because writing a gigabyte takes seconds.
   */
  void fill() {
    File disk = directory.toFile();
    resize(Long.toString(disk.getTotalSpace() - disk.getUsableSpace() + BALLAST_BYTES));
    byte[] chunk = new byte[CHUNK_BYTES];
    try (OutputStream out = Files.newOutputStream(ballast())) {
      while (true) {
        out.write(chunk);
      }
    } catch (IOException full) {
      // Expected: the disk is full.
    }
  }

  /** Uses up all space but the given bytes. */
  public void leaveFree(long remaining) throws IOException {
    File disk = directory.toFile();

    try (OutputStream out =
        Files.newOutputStream(ballast(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      byte[] chunk = new byte[CHUNK_BYTES];

      for (long excess; (excess = disk.getUsableSpace() - remaining) > 0; ) {
        // Single pages at the end, because the server also writes.
        out.write(chunk, 0, excess > BALLAST_BYTES ? CHUNK_BYTES : 4_096);
      }
    }
  }

  /** Frees the space that was used up. */
  public void empty() {
    try {
      if (Files.deleteIfExists(ballast())) {
        resize(size);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void resize(String size) {
    try {
      if (run("mount", "-o", "remount,size=" + size, directory.toString()) != 0) {
        throw new IOException("cannot resize " + directory + " to " + size);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Unmounts lazily, so processes that still use the disk can continue. A failure is only logged,
   * so that it does not mask the run's own failure.
   */
  @Override
  public void close() {
    try {
      run("umount", "--lazy", directory.toString());
      Files.delete(directory);
    } catch (IOException e) {
      System.err.println("left behind: " + e);
    }
  }

  private static int run(String... command) throws IOException {
    try {
      return new ProcessBuilder(command)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start()
          .waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
