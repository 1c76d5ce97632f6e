package org.tallyring.cli.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.jspecify.annotations.Nullable;

/**
 * Where a server is to listen, by the setting that says so. A server that cannot listen gives the
 * reason without the port, and a process has several.
 *
 * @param setting the name of the setting
 */
record ListeningPort(String setting, String host, int port) {

  /** Why nobody can listen here now; null if somebody can. */
  @Nullable String problem() {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
      return null;
    } catch (IOException e) {
      return "%s: %s:%d: %s (expected: a free port on this host)"
          .formatted(setting, host, port, e.getMessage());
    }
  }
}
