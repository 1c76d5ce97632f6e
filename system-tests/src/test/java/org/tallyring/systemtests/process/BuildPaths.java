package org.tallyring.systemtests.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Where the build put what the tests need. The POM sets the properties. */
public final class BuildPaths {

  private BuildPaths() {}

  /** The program: {@code tally.jar}, beside the {@code lib/} that its manifest names. */
  public static Path jar() {
    return path("tally.jar");
  }

  /** The program of an earlier release, from the folder of its unpacked archive or its checkout. */
  public static Path earlierJar() {
    Path folder = path("upgrade.from");
    return Stream.of(
            "tally.jar", "cli/target/tallyring/tally.jar", "deploy/cli/target/tallyring/tally.jar")
        .map(folder::resolve)
        .filter(Files::exists)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "upgrade.from: "
                        + folder
                        + " (expected: an unpacked archive, or a checkout that was built)"));
  }

  /** The program as it is given to others: one file to unpack. */
  public static Path archive() {
    return path("tally.archive");
  }

  /** The classes that a cluster loads, for class-data archives. */
  public static Path classList() {
    return jar().resolveSibling("classes.list");
  }

  /** The root of the project: what its scripts and documents are relative to. */
  public static Path root() {
    return path("tally.root");
  }

  /** Where processes leave their data and logs. */
  public static Path work() {
    return path("tally.work");
  }

  /** The public data sets; may be absent. */
  public static Path data() {
    return path("tally.data");
  }

  private static Path path(String property) {
    String value = System.getProperty(property);
    if (value == null) {
      throw new IllegalStateException(property + ": not set (expected: run by Maven's failsafe)");
    }
    return Path.of(value).toAbsolutePath().normalize();
  }
}
