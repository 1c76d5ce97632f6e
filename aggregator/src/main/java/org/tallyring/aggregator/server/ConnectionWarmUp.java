package org.tallyring.aggregator.server;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the JVM compile the code that sets up connections. Ordinary traffic reuses its connections,
 * so that code would still be interpreted when a surge opens thousands. It uses a temporary server
 * on loopback, and so shows in no metric.
 */
public final class ConnectionWarmUp {
  private static final Logger log = LoggerFactory.getLogger(ConnectionWarmUp.class);

  /** C1 compiles a method after 200 calls, and checks that at every 128th. */
  private static final int CONNECTIONS = 400;

  private static final int TIMEOUT_MILLIS = 10_000;
  private static final byte[] REQUEST =
      "GET / HTTP/1.1\r\nhost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  private ConnectionWarmUp() {}

  /** Blocks for about a second. */
  public static void run() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (Server server =
        Server.builder()
            .http(new InetSocketAddress(loopback, 0))
            .meterRegistry(new CompositeMeterRegistry())
            .service("/", (context, request) -> HttpResponse.of(HttpStatus.NO_CONTENT))
            .build()) {
      server.start().join();
      for (int i = 0; i < CONNECTIONS; i++) {
        try (Socket connection = new Socket(loopback, server.activeLocalPort())) {
          connection.setSoTimeout(TIMEOUT_MILLIS);
          connection.getOutputStream().write(REQUEST);
          var _ = connection.getInputStream().read(new byte[1 << 10]);
        }
      }
    } catch (IOException | RuntimeException failure) {
      log.debug("The warm-up of connections failed, which only makes a surge slower", failure);
    }
  }
}
