package org.tallyring.systemtests.clients;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.tallyring.systemtests.process.BuildPaths;

/** A client library, and the program that drives it. */
enum Library {
  JAVA,
  PYTHON,
  NODE;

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
