package org.tallyring.cli.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.jspecify.annotations.Nullable;

/**
 * A listen address and the setting that configures it. It identifies which of a process's ports
 * failed to bind, which the servers' own errors omit.
 */
record ListeningPort(String setting, String host, int port) {

  /** Tries to bind the address, and returns the error message, or null on success. */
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
