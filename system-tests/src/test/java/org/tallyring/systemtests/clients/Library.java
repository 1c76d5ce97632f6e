package org.tallyring.systemtests.clients;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.systemtests.process.BuildPaths;

/** A client library, and the program that drives it. */
enum Library {
  JAVA,
  PYTHON,
  NODE;

  /** The libraries that can run here. In CI, a missing runtime fails the test instead. */
  static List<Library> available() {
    return Stream.of(values()).filter(Library::isAvailable).toList();
  }

  private boolean isAvailable() {
    String program = command(List.of()).get(0);
    boolean available = this == JAVA || System.getenv("CI") != null || isInPath(program);
    if (!available) {
      System.out.println("Skipping the " + this + " library: " + program + " is not in PATH");
    }
    return available;
  }

  private static boolean isInPath(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  Path directory() {
    return BuildPaths.root().resolve(this == PYTHON ? "integrations/python" : "integrations/node");
  }

  List<String> command(List<String> jvmOptions) {
    return switch (this) {
      case JAVA ->
          Stream.of(
                  List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()),
                  List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
                  jvmOptions,
                  List.of("-cp", System.getProperty("java.class.path"), JavaDriver.class.getName()))
              .flatMap(List::stream)
              .toList();
      case PYTHON -> List.of("python3", directory().resolve("test/driver.py").toString());
      case NODE -> List.of("node", directory().resolve("test/driver.mjs").toString());
    };
  }
}
