package org.tallyring.systemtests.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** Queries a ZooKeeper server with the {@code srvr} command. */
final class ZooKeeperStatus {

  private static final int TIMEOUT_MILLIS = 2_000;

  private ZooKeeperStatus() {}

  /** Whether the server on this loopback port is the leader; false if it does not respond. */
  static boolean isLeader(int port) {
    return reports(port, "Mode: leader");
  }

  /** Whether the server is the leader or a follower. */
  static boolean isInQuorum(int port) {
    return reports(port, "Mode: ");
  }

  private static boolean reports(int port, String text) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
      String response =
          new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      return response.contains(text);
    } catch (IOException unreachable) {
      return false;
    }
  }
}
