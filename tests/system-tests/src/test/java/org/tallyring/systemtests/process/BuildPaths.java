package org.tallyring.systemtests.process;

import java.io.File;
import java.nio.file.Path;

/** Locates build outputs, using system properties that the POM sets. */
public final class BuildPaths {

  private BuildPaths() {}

  /** {@code tally.jar}, next to the {@code lib/} directory that its manifest refers to. */
  public static Path jar() {
    return path("tally.jar");
  }

  /** A class path that starts with {@link #jar}, so that its class-data archive applies. */
  public static String programAndTests() {
    return jar() + File.pathSeparator + root().resolve("tests/system-tests/target/test-classes");
  }

  /** The distribution archive. */
  public static Path archive() {
    return path("tally.archive");
  }

  /** The classes that a cluster loads, for class-data archives. */
  public static Path classList() {
    return jar().resolveSibling("classes.list");
  }

  /** The project's root directory. */
  public static Path root() {
    return path("tally.root");
  }

  /** The directory for the data and logs of processes. */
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
