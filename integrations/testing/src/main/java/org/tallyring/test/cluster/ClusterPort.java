package org.tallyring.test.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster's public port. It proxies each connection by its first bytes: gRPC to one server, and
 * everything else to the server for REST and the web UI. That server starts on first use, because
 * most tests do not need it and it loads more classes than everything else together.
 */
final class ClusterPort implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ClusterPort.class);

  /** The start of the HTTP/2 connection preface, which gRPC clients send first (RFC 9113, 3.4). */
  private static final byte[] HTTP_2 = "PRI".getBytes(US_ASCII);

  private final ServerSocket listener;
  private final int grpcPort;
  private final IntSupplier restPort;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setNameFormat("tallyring-test-port").setDaemon(true).build());

  private final CompletableFuture<Void> accepting;

  /** Starts accepting connections from a bound listener. */
  ClusterPort(ServerSocket listener, int grpcPort, IntSupplier restPort) {
    this.listener = listener;
    this.grpcPort = grpcPort;
    this.restPort = restPort;
    accepting = CompletableFuture.runAsync(this::accept, threads);
  }

  /**
   * Starts listening.
   *
   * @param restPort called for each connection that is not gRPC
   */
  static ClusterPort open(int port, int grpcPort, IntSupplier restPort) throws IOException {
    ServerSocket listener = new ServerSocket();
    listener.bind(new InetSocketAddress(MemoryCluster.HOST, port));
    return new ClusterPort(listener, grpcPort, restPort);
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket caller = listener.accept();
        open.add(caller);
        threads.execute(() -> serve(caller));
      } catch (IOException | RuntimeException e) {
        if (!listener.isClosed()) {
          log.error("Cannot accept a connection", e);
        }
      }
    }
  }

  private void serve(Socket caller) {
    try (caller) {
      byte[] first = caller.getInputStream().readNBytes(HTTP_2.length);
      int port = Arrays.equals(first, HTTP_2) ? grpcPort : restPort.getAsInt();
      try (Socket server = new Socket(MemoryCluster.HOST, port)) {
        caller.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        server.getOutputStream().write(first);
        threads.execute(() -> copy(caller, server));
        copy(server, caller);
      }
    } catch (IOException | RuntimeException e) {
      if (!listener.isClosed()) {
        log.debug("A connection broke", e);
      }
    } finally {
      open.remove(caller);
    }
  }

  /** Copies one direction until the end of the stream, and then half-closes the receiver. */
  private static void copy(Socket from, Socket to) {
    try {
      InputStream input = from.getInputStream();
      input.transferTo(to.getOutputStream());
      to.shutdownOutput();
    } catch (IOException broken) {
      close(from);
      close(to);
    }
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      log.debug("Cannot close a connection", e);
    }
  }

  /** Stops listening and closes all connections. */
  @Override
  public void close() {
    try {
      listener.close();
      // An accept() in progress keeps the port bound, and can still return a connection.
      accepting.join();
    } catch (IOException e) {
      log.error("Cannot close the port", e);
    }
    open.forEach(ClusterPort::close);
    threads.shutdownNow();
  }
}
