package org.tallyring.console.connection;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.tallyring.console.failure.CliException;

/**
 * Finds out why no connection came about: a channel only says that. Nobody who listens is another
 * matter than somebody who does not speak gRPC.
 */
final class ConnectionDiagnosis {

  private static final int LIMIT_MILLIS = 1_000;

  private ConnectionDiagnosis() {}

  /** Returns null if somebody listens there now. */
  static @Nullable CliException reason(HostPort server) {
    InetSocketAddress address = new InetSocketAddress(server.host(), server.port());
    if (address.isUnresolved()) {
      return ErrorAdvice.unknownHost(server);
    }
    try (Socket socket = new Socket()) {
      socket.connect(address, LIMIT_MILLIS);
      return null;
    } catch (SocketTimeoutException e) {
      return ErrorAdvice.noAnswer(server, Duration.ofMillis(LIMIT_MILLIS));
    } catch (IOException e) {
      return ErrorAdvice.unreachable(server, e);
    }
  }
}
