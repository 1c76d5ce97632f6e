package org.tallyring.systemtests.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** A shard's cache file. It is unlinked, so only the shard's file descriptor gives access to it. */
record CacheFile(Path descriptor, String name) {

  private static final int PAGE_BYTES = 4 << 10;

  /** Whether this OS exposes file descriptors under {@code /proc}. */
  static boolean isReachable() {
    return Files.isDirectory(Path.of("/proc/self/fd"));
  }

  /** The cache files that a process has open now. */
  static List<CacheFile> of(long pid) {
    List<CacheFile> files = new ArrayList<>();
    try (Stream<Path> descriptors = Files.list(Path.of("/proc", Long.toString(pid), "fd"))) {
      for (Path descriptor : descriptors.toList()) {
        String name = target(descriptor);
        if (name.matches(".*/tallyring-\\d+\\.cache \\(deleted\\)")) {
          files.add(new CacheFile(descriptor, name));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  private static String target(Path descriptor) throws IOException {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (NoSuchFileException closedMeanwhile) {
      return "";
    }
  }

  /** Truncates the file to 0 bytes. */
  void wipe() {
    try (FileChannel file = FileChannel.open(descriptor, StandardOpenOption.WRITE)) {
      file.truncate(0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Overwrites the first bytes of each page. */
  void corrupt(Random random) {
    try (FileChannel file = FileChannel.open(descriptor, StandardOpenOption.WRITE)) {
      for (long page = 0; page < file.size(); page += PAGE_BYTES) {
        file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, random.nextLong()), page);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
