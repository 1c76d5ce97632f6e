package org.tallyring.load.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Enables transparent huge pages for a server's heap where they are available, as {@code tally}
 * does.
 */
public final class HugePages {

  /** The active mode is in brackets. Only Linux has this file and the JVM option. */
  private static final Path MODES = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");

  private HugePages() {}

  /** The JVM options. They are empty in mode "never", in which the JVM would print a warning. */
  public static List<String> javaOptions() {
    return javaOptions(MODES);
  }

  static List<String> javaOptions(Path modes) {
    try {
      String content = Files.readString(modes);
      return content.contains("[always]") || content.contains("[madvise]")
          ? List.of("-XX:+UseTransparentHugePages")
          : List.of();
    } catch (IOException unavailable) {
      return List.of();
    }
  }
}
