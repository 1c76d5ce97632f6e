package org.tallyring.systemtests.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.tallyring.testkit.Tier;

/**
 * Creates a class-data archive on demand, as {@code bin/tally} does at its first run. It halves the
 * start-up time of a JVM. The default tier starts too few to make up for the dump, so it has no
 * archive. If the dump fails, processes start without one.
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
    Path archive = jar.resolveSibling("tests-" + System.getProperty("java.version") + ".jsa");
    try {
      if (!isFresh(archive, jar)) {
        make(archive, jar);
      }
      return List.of(
          "-XX:SharedArchiveFile=" + archive,
          "-Xshare:auto",
          // Maps the archive at its default address. Relocation would cost 200 ms per start.
          "-XX:+IgnoreUnrecognizedVMOptions",
          "-XX:+UnlockDiagnosticVMOptions",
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

  private static boolean isFresh(Path archive, Path jar) throws IOException {
    if (!Files.exists(archive)) {
      return false;
    }
    FileTime made = Files.getLastModifiedTime(archive);
    try (Stream<Path> files = Files.walk(jar.getParent())) {
      for (Path file : files.filter(each -> each.toString().endsWith(".jar")).toList()) {
        if (Files.getLastModifiedTime(file).compareTo(made) > 0) {
          return false;
        }
      }
    }
    return true;
  }

  private static void make(Path archive, Path jar) throws IOException, InterruptedException {
    Path work = Files.createDirectories(BuildPaths.work().resolve("class-archive"));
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
    Files.move(made, archive, StandardCopyOption.REPLACE_EXISTING);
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
