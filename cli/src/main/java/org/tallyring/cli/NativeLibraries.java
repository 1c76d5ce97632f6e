package org.tallyring.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Chooses where libraries unpack their native code. They default to the temporary directory, which
 * hardened systems mount with {@code noexec}.
 */
final class NativeLibraries {

  /** The checksum and LZ4 libraries have no such property, but equivalent Java code. */
  private static final List<String> PROPERTIES =
      List.of(
          "io.netty.native.workdir",
          "io.grpc.netty.shaded.io.netty.native.workdir",
          "ZstdTempFolder",
          "org.xerial.snappy.tempdir",
          "jline.tmpdir");

  private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir"));

  private NativeLibraries() {}

  /** Must run before a library loads. Returns false if no directory can hold native code. */
  static boolean chooseDirectory() {
    if (allowsExecution(TEMPORARY)) {
      return true;
    }
    Path cache = cache();
    var _ = cache.toFile().mkdirs();
    if (!allowsExecution(cache)) {
      return false;
    }
    PROPERTIES.forEach(name -> System.getProperties().putIfAbsent(name, cache.toString()));
    return true;
  }

  static String problem() {
    return "cannot load native libraries: %s and %s are read-only or mounted with noexec. Set XDG_CACHE_HOME to a writable directory that allows execution"
        .formatted(TEMPORARY, cache());
  }

  private static Path cache() {
    String chosen = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
    return Path.of(
        chosen.isEmpty() ? System.getProperty("user.home") + "/.cache" : chosen, "tallyring");
  }

  private static boolean allowsExecution(Path directory) {
    try {
      // Not createTempFile, whose SecureRandom would delay every short command.
      Path probe = Files.createFile(directory.resolve("tally-probe-" + System.nanoTime()));
      boolean allowed = probe.toFile().setExecutable(true) && Files.isExecutable(probe);
      Files.delete(probe);
      return allowed;
    } catch (IOException e) {
      return false;
    }
  }
}
