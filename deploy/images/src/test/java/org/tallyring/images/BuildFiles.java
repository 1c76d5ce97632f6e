package org.tallyring.images;

import java.nio.file.Path;

/** Locates the files under test, using system properties that the POM sets. */
final class BuildFiles {

  private BuildFiles() {}

  /** The {@code deploy} directory, which holds the chart and the compose file. */
  static Path deploy() {
    return Path.of(property("tally.deploy")).toAbsolutePath().normalize();
  }

  /** The image archive, in the format of {@code docker save}. */
  static Path image() {
    return Path.of(property("tally.image")).toAbsolutePath().normalize();
  }

  static String version() {
    return property("tally.version");
  }

  private static String property(String name) {
    String value = System.getProperty(name);
    if (value == null) {
      throw new IllegalStateException(name + ": not set (expected: run by Maven)");
    }
    return value;
  }
}
