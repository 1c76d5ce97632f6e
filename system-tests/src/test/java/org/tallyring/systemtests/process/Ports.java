package org.tallyring.systemtests.process;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.Random;

/** Finds free loopback ports. */
public final class Ports {

  /** Below Linux's ephemeral range, where outgoing connections could take a chosen port. */
  private static final int LOWEST = 25_000;

  private static final int HIGHEST = 31_000;

  /** Not seeded, so that two builds on one machine choose different ports. */
  private static final Random RANDOM = new Random();

  private Ports() {}

  /**
   * Returns a base port for a cluster.
   *
   * @param offsets the ports that must be free, relative to the base
   */
  public static int base(int... offsets) {
    int bound = HIGHEST - LOWEST - Arrays.stream(offsets).max().orElse(0);
    for (int attempt = 0; attempt < 200; attempt++) {
      int base = LOWEST + RANDOM.nextInt(bound);
      if (areFree(base, offsets)) {
        return base;
      }
    }
    throw new IllegalStateException("ports: no free base found (expected: some free ports)");
  }

  private static boolean areFree(int base, int... offsets) {
    for (int offset : offsets) {
      try (ServerSocket socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), base + offset));
      } catch (IOException taken) {
        return false;
      }
    }
    return true;
  }
}
