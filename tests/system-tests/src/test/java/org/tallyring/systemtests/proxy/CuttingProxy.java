package org.tallyring.systemtests.proxy;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * An HTTP CONNECT proxy that resets every connection at a random point and then refuses the next
 * few.
 *
 * <p>A JVM with a configured HTTP proxy opens all gRPC connections through it, so no shard address
 * needs to be rewritten.
 *
 * <p>Each connection gets a random byte budget per direction, and is reset when either is used up.
 * An upstream cut leaves a partial message at the server. A downstream cut drops acknowledgements
 * of applied batches, which is the case that exactly-once delivery must handle. No early connection
 * carries more than {@value #MAX_BYTES_UP} bytes of requests, which gives a minimum number of cuts
 * for every seed and machine.
 */
public final class CuttingProxy implements AutoCloseable {

  private static final int MIN_BYTES_UP = 20_000;
  private static final int MAX_BYTES_UP = 100_000;

  /** Responses are about 1% of the requests' size, so either direction can run out first. */
  private static final int MIN_BYTES_DOWN = 400;

  private static final int MAX_BYTES_DOWN = 2_500;
  private static final int MAX_REFUSED = 3;

  /** Later connections get larger budgets, so that a large replay finishes in time. */
  private static final int EARLY_CUTS = 20;

  private static final int LATER_BUDGET_FACTOR = 10;

  private final ServerSocket listener;
  private final ExecutorService threads =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "cutting-proxy");
        thread.setDaemon(true);
        return thread;
      });
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Void> accepting;
  private final Random random;
  private final AtomicInteger cuts = new AtomicInteger();
  private final AtomicInteger toRefuse = new AtomicInteger();

  /**
   * Listens on a free port. A seed gives the same budgets if connections arrive in the same order.
   */
  public CuttingProxy(long seed) {
    random = new Random(seed);
    try {
      listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    accepting = CompletableFuture.runAsync(this::accept, threads);
  }

  public int port() {
    return listener.getLocalPort();
  }

  /** The number of connections cut so far. */
  public int cuts() {
    return cuts.get();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        open.add(client);
        if (toRefuse.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
          reset(client);
        } else {
          threads.execute(() -> serve(client));
        }
      } catch (IOException closed) {
        return;
      }
    }
  }

  private void serve(Socket client) {
    int bytesUp;
    int bytesDown;
    int factor = cuts.get() < EARLY_CUTS ? 1 : LATER_BUDGET_FACTOR;
    synchronized (random) {
      bytesUp = factor * between(MIN_BYTES_UP, MAX_BYTES_UP);
      bytesDown = factor * between(MIN_BYTES_DOWN, MAX_BYTES_DOWN);
    }
    try {
      InputStream fromClient = new BufferedInputStream(client.getInputStream());
      Socket server = ConnectHead.read(fromClient).connect();
      open.add(server);
      ConnectHead.accept(client.getOutputStream());
      threads.execute(() -> pump(fromClient, server, bytesUp, client));
      pump(server.getInputStream(), client, bytesDown, server);
    } catch (IOException unusable) {
      // The client is gone or the server is down. To the client this looks like a cut.
      reset(client);
    }
  }

  /** Copies until EOF or until the budget is used up, then resets both connections. */
  private void pump(InputStream in, Socket to, int bytes, Socket from) {
    byte[] buffer = new byte[8192];
    int left = bytes;
    try {
      OutputStream out = to.getOutputStream();
      int read = in.read(buffer);
      while (read >= 0) {
        out.write(buffer, 0, Math.min(read, left));
        left -= read;
        if (left <= 0) {
          cuts.incrementAndGet();
          synchronized (random) {
            toRefuse.set(random.nextInt(MAX_REFUSED + 1));
          }
          break;
        }
        read = in.read(buffer);
      }
    } catch (IOException broken) {
      // The other direction was cut, or a peer disconnected. Both sockets are reset below.
      left = 0;
    } finally {
      reset(from);
      reset(to);
    }
  }

  private int between(int origin, int bound) {
    return origin + random.nextInt(bound - origin);
  }

  /** Closes with a TCP reset, which discards buffered data. */
  private void reset(Socket socket) {
    if (!open.remove(socket)) {
      // The other direction has already reset it.
      return;
    }
    try {
      socket.setSoLinger(true, 0);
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
    Set.copyOf(open).forEach(this::reset);
    threads.shutdownNow();
  }
}
