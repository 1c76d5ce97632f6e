package org.tallyring.systemtests.proxy;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy between two processes that can simulate a network partition.
 *
 * <p>While the link is cut, connections stay open, data and disconnects are held back, and new
 * connections get no response. When it is healed, the held data arrives late, which tests that
 * fencing makes an old owner's late writes harmless. Thread-safe.
 */
public final class Link implements AutoCloseable {

  private static final int CHUNK_BYTES = 64 << 10;
  private static final int BACKLOG = 200;

  private interface Route {
    Socket open(Socket client, InputStream fromClient) throws IOException;
  }

  private final ServerSocket listener;
  private final Route route;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "link");
        thread.setDaemon(true);
        return thread;
      });
  private final Object lock = new Object();
  private boolean isCut;
  private final Set<Integer> cutPorts = new HashSet<>();
  private volatile boolean dropsResponses;
  private volatile long delayNanos;
  private volatile long forwardedAt = System.nanoTime();
  private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean ignoresNext = new AtomicBoolean();
  private final CompletableFuture<Void> accepting;

  private Link(InetAddress address, int port, Route route) {
    this.route = route;
    try {
      listener = new ServerSocket(port, BACKLOG, address);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    accepting = CompletableFuture.runAsync(this::accept, threads);
  }

  /**
   * Creates a link to one server.
   *
   * @param address the loopback address on which the link listens
   * @param port the port of both the link and the server on 127.0.0.1
   */
  public static Link to(InetAddress address, int port) {
    return new Link(
        address, port, (client, fromClient) -> new Socket(InetAddress.getLoopbackAddress(), port));
  }

  /** Creates a link that listens on a free port of 127.0.0.1. */
  public static Link to(int serverPort) {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    return new Link(loopback, 0, (client, fromClient) -> new Socket(loopback, serverPort));
  }

  /**
   * Creates a link to the first server that accepts a connection.
   *
   * @param address the loopback address on which the link listens
   * @param ports the servers' ports on 127.0.0.1, in order of preference; the link listens on the
   *     first
   */
  public static Link toFirstOf(InetAddress address, List<Integer> ports) {
    return new Link(address, ports.get(0), (client, fromClient) -> openFirst(ports));
  }

  private static Socket openFirst(List<Integer> ports) throws IOException {
    IOException refused = new IOException("ports: " + ports + " (expected: one that is open)");
    for (int port : ports) {
      try {
        return new Socket(InetAddress.getLoopbackAddress(), port);
      } catch (IOException e) {
        refused.addSuppressed(e);
      }
    }
    throw refused;
  }

  /** Creates a link that acts as an HTTP CONNECT proxy on a free port. */
  public static Link ofHttpProxy() {
    return new Link(
        InetAddress.getLoopbackAddress(),
        0,
        (client, fromClient) -> {
          Socket server = ConnectHead.read(fromClient).connect();
          ConnectHead.accept(client.getOutputStream());
          return server;
        });
  }

  public int port() {
    return listener.getLocalPort();
  }

  /** Closes all connections. Clients may reconnect. */
  public void reset() {
    Set.copyOf(open).forEach(this::closeSocket);
    dropsResponses = false;
  }

  /** Discards what servers send, until {@link #reset}. */
  public void dropResponses() {
    dropsResponses = true;
  }

  /** The time since any connection has carried data. */
  public Duration idleTime() {
    return Duration.ofNanos(System.nanoTime() - forwardedAt);
  }

  /** Discards the data of the open connections from now on, as a NAT that has expired them. */
  public void forgetConnections() {
    forgotten.addAll(open);
  }

  /** Accepts the next connection, and never responds on it. */
  public void ignoreNextConnection() {
    ignoresNext.set(true);
  }

  /** Blocks traffic in both directions. */
  public void cut() {
    synchronized (lock) {
      isCut = true;
    }
  }

  /** Blocks only the connections to the server on this port. */
  public void cut(int serverPort) {
    synchronized (lock) {
      cutPorts.add(serverPort);
    }
  }

  /** Ends a cut or a delay, and delivers the data that was held back. */
  public void heal() {
    synchronized (lock) {
      isCut = false;
      cutPorts.clear();
      delayNanos = 0;
      lock.notifyAll();
    }
  }

  /** Delays each chunk of up to 64 KiB in each direction, until {@link #heal}. */
  public void delay(Duration each) {
    delayNanos = each.toNanos();
  }

  private void awaitPassable(int serverPort) throws IOException {
    synchronized (lock) {
      try {
        while (isCut || cutPorts.contains(serverPort)) {
          lock.wait();
        }
      } catch (InterruptedException closed) {
        Thread.currentThread().interrupt();
        throw new IOException("link: closed", closed);
      }
    }
    if (delayNanos > 0) {
      LockSupport.parkNanos(delayNanos);
    }
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        open.add(client);
        if (!ignoresNext.getAndSet(false)) {
          threads.execute(() -> serve(client));
        }
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void serve(Socket client) {
    try {
      // The server is not known yet.
      awaitPassable(0);
      InputStream fromClient = new BufferedInputStream(client.getInputStream(), CHUNK_BYTES);
      Socket server = route.open(client, fromClient);
      open.add(server);
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      threads.execute(() -> pump(fromClient, server, client, false));
      pump(server.getInputStream(), client, server, true);
    } catch (IOException unreachable) {
      // The server is down. To the client this resembles a refused connection.
      closeSocket(client);
    }
  }

  private void pump(InputStream in, Socket to, Socket from, boolean responses) {
    int serverPort = (responses ? from : to).getPort();
    byte[] buffer = new byte[CHUNK_BYTES];
    try {
      OutputStream out = to.getOutputStream();
      int read = in.read(buffer);
      while (read >= 0) {
        awaitPassable(serverPort);
        if (!(responses && dropsResponses) && !forgotten.contains(from)) {
          forwardedAt = System.nanoTime();
          out.write(buffer, 0, read);
        }
        read = in.read(buffer);
      }
    } catch (IOException broken) {
      // A peer disconnected. The other side is closed below, once the link is not cut.
    }
    try {
      awaitPassable(serverPort);
    } catch (IOException closed) {
      // The link is closing, so the sockets are closed without waiting.
    }
    closeSocket(from);
    closeSocket(to);
  }

  private void closeSocket(Socket socket) {
    open.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // An accept() in progress can still return a connection.
    accepting.join();
    threads.shutdownNow();
    Set.copyOf(open).forEach(this::closeSocket);
  }
}
