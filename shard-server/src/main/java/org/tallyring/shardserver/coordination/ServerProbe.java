package org.tallyring.shardserver.coordination;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;

/**
 * Checks a ZooKeeper server with the {@code srvr} command, which waits for no disk and no quorum.
 */
final class ServerProbe {

  enum Status {
    SERVING,
    /** Stopped, or without a quorum. */
    UNAVAILABLE,
    /** Paused or partitioned. */
    SILENT
  }

  private ServerProbe() {}

  /** Blocks. A server that does not allow the command counts as serving. */
  static Status check(InetSocketAddress server, int timeoutMillis) {
    try (Socket socket = new Socket()) {
      socket.connect(server, timeoutMillis);
      socket.setSoTimeout(timeoutMillis);
      socket.setTcpNoDelay(true);
      Socket stream = ZooKeeperTls.secureIfEnabled(socket, server);
      stream.getOutputStream().write("srvr".getBytes(US_ASCII));
      String response = new String(stream.getInputStream().readNBytes(4_096), US_ASCII);
      return response.isEmpty() || response.contains("not currently serving")
          ? Status.UNAVAILABLE
          : Status.SERVING;
    } catch (SocketTimeoutException e) {
      return Status.SILENT;
    } catch (IOException e) {
      return Status.UNAVAILABLE;
    }
  }
}
