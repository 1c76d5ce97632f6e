package org.tallyring.testkit;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** Skips a test for which the machine lacks something. If {@code CI} is set, fails it instead. */
public final class Prerequisites {

  private Prerequisites() {}

  /**
   * Requires a condition.
   *
   * @param missing what is wrong if it does not hold
   */
  public static void require(boolean met, String missing) {
    if (!met && System.getenv("CI") != null) {
      throw new AssertionError(missing + ", and no test may be skipped in CI");
    }
    Assumptions.assumeTrue(met, missing);
  }

  /** Requires programs on the {@code PATH}. */
  public static void programs(String... names) {
    for (String name : names) {
      require(find(name).isPresent(), name + " is not on the PATH");
    }
  }

  /** Looks up a program on the {@code PATH}. */
  public static Optional<Path> find(String name) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .map(directory -> Path.of(directory, name))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** Requires loopback addresses other than 127.0.0.1, which macOS does not have. */
  public static void loopbackNetwork() {
    try {
      new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 2})).close();
    } catch (IOException e) {
      require(false, "cannot listen on 127.0.0.2: " + e.getMessage());
    }
  }
}
