package org.tallyring.systemtests.process;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Arrays;

/**
 * Finds free loopback ports. Each test JVM reserves a block of them, so that a concurrent tier
 * cannot take the ports of a server that is starting or was killed.
 */
public final class Ports {

  /** Below Linux's ephemeral range, and below the ports that the tests of other modules choose. */
  private static final int LOWEST = 11_000;

  private static final int BLOCKS = 4;
  private static final int BLOCK_SIZE = 1_500;

  /** Holds the first port of the block until the JVM exits. */
  private static final ServerSocket RESERVATION = reserve();

  private static int next = 1;

  private Ports() {}

  /**
   * Returns a base port for a cluster.
   *
   * @param offsets the ports that must be free, relative to the base
   */
  public static synchronized int base(int... offsets) {
    int span = Arrays.stream(offsets).max().orElse(0) + 1;
    for (int attempt = 0; attempt < 200; attempt++) {
      int first = next + span <= BLOCK_SIZE ? next : 1;
      next = first + span;
      int base = RESERVATION.getLocalPort() + first;
      if (areFree(base, offsets)) {
        return base;
      }
    }
    throw new IllegalStateException("ports: no free base found (expected: some free ports)");
  }

  private static ServerSocket reserve() {
    for (int block = 0; block < BLOCKS; block++) {
      try {
        return new ServerSocket(LOWEST + block * BLOCK_SIZE, 1, InetAddress.getLoopbackAddress());
      } catch (IOException taken) {
        // Another test JVM has this block.
      }
    }
    throw new IllegalStateException(
        "all " + BLOCKS + " blocks of ports are reserved; stop another run of system tests");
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
