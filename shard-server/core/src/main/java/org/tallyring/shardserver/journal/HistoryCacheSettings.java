package org.tallyring.shardserver.journal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The local cache of history files.
 *
 * @param directory where the cache is; it holds nothing that the bookies do not
 * @param maxBytes the most disk that cached blocks take
 */
public record HistoryCacheSettings(Path directory, long maxBytes) {

  /** 4 GiB in the directory for temporary files. */
  public static final HistoryCacheSettings DEFAULT =
      new HistoryCacheSettings(Path.of(System.getProperty("java.io.tmpdir")), 4L << 30);

  /** A container's temporary directory is often in memory, and counts against its limit. */
  private static final long MAX_BYTES_IN_MEMORY = 64 << 20;

  /** In the cache directory that systemd provides, or else in the one for temporary files. */
  public static HistoryCacheSettings inDefaultDirectory(long maxBytes) {
    String provided = System.getenv("CACHE_DIRECTORY");
    Path directory = provided == null ? DEFAULT.directory() : Path.of(provided);
    return new HistoryCacheSettings(
        directory, isInMemory(directory) ? Math.min(maxBytes, MAX_BYTES_IN_MEMORY) : maxBytes);
  }

  private static boolean isInMemory(Path directory) {
    try {
      return Files.getFileStore(directory).type().equals("tmpfs");
    } catch (IOException unknown) {
      return false;
    }
  }
}
