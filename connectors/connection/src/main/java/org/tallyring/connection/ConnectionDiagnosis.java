package org.tallyring.connection;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Diagnoses a failed connection with a plain socket. A gRPC channel's state does not distinguish a
 * closed port from an endpoint that does not speak gRPC.
 */
final class ConnectionDiagnosis {

  private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

  private ConnectionDiagnosis() {}

  /** Returns why the server is unreachable; null if it accepts a TCP connection. */
  static @Nullable ConnectorException reason(HostPort server) {
    InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
    if (address.isUnresolved()) {
      return ErrorAdvice.unknownHost(server);
    }
    try (Socket socket = new Socket()) {
      socket.connect(address, CONNECT_TIMEOUT_MILLIS);
      return null;
    } catch (SocketTimeoutException e) {
      return ErrorAdvice.noResponse(server, Duration.ofMillis(CONNECT_TIMEOUT_MILLIS));
    } catch (IOException e) {
      return ErrorAdvice.unreachable(server, e);
    }
  }
}
