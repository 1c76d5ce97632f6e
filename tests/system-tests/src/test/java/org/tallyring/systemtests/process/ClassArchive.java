package org.tallyring.systemtests.process;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.tallyring.testkit.Tier;

/**
 * Finds the class-data archive that {@code bin/tally} creates at its first run, or creates one. It
 * halves the start-up time of a JVM. The default tier starts too few to make up for the dump, so it
 * has no archive. If the dump fails, processes start without one.
 */
final class ClassArchive {

  /** A dump takes about 40 s of CPU time, and longer on a busy machine. */
  private static final Duration DUMP_TIMEOUT = Duration.ofMinutes(4);

  private static final Map<Path, List<String>> OPTIONS = new ConcurrentHashMap<>();

  private ClassArchive() {}

  /** The JVM options that enable the archive of a {@code tally.jar}; empty if there is none. */
  static List<String> jvmOptions(Path jar) {
    return Tier.isDefault() ? List.of() : OPTIONS.computeIfAbsent(jar, ClassArchive::options);
  }

  private static List<String> options(Path jar) {
    try {
      Path archive = findOrMake(jar);
      return List.of(
          "-XX:SharedArchiveFile=" + archive,
          "-Xshare:auto",
          // Maps the archive at its default address. Relocation would cost 200 ms per start.
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:ArchiveRelocationMode=0",
          "-Xlog:disable",
          "-Xlog:all=error:stderr");
    } catch (IOException e) {
      System.out.println("class-data archive: none, so processes start slowly (" + e + ")");
      return List.of();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  private static Path findOrMake(Path jar) throws IOException, InterruptedException {
    Path work = Files.createDirectories(BuildPaths.work().resolve("class-archive"));
    try (DirectoryStream<Path> archives = Files.newDirectoryStream(jar.getParent(), "*.jsa")) {
      for (Path archive : archives) {
        // The JVM rejects an archive of another JVM, of another class path, or of changed jars.
        Process check =
            java(
                work.resolve("check.out"),
                "-Xshare:on",
                "-XX:SharedArchiveFile=" + archive,
                "--dry-run",
                "-jar",
                jar.toString());
        if (check.waitFor() == 0) {
          return archive;
        }
      }
    }
    Path made = work.resolve("tally.jsa");
    Process dump =
        java(
            work.resolve("dump.out"),
            "-Xshare:dump",
            "-XX:SharedClassListFile=" + BuildPaths.classList(),
            "-XX:SharedArchiveFile=" + made,
            "-Xlog:disable",
            "-jar",
            jar.toString());
    if (!dump.waitFor(DUMP_TIMEOUT.toSeconds(), TimeUnit.SECONDS) || dump.exitValue() != 0) {
      dump.destroyForcibly();
      throw new IOException("the JVM made none; see " + work.resolve("dump.out"));
    }
    return Files.move(made, jar.resolveSibling("tests.jsa"), StandardCopyOption.REPLACE_EXISTING);
  }

  private static Process java(Path output, String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(output.toFile())
        .start();
  }
}
