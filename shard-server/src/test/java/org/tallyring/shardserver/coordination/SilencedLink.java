package org.tallyring.shardserver.coordination;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A TCP proxy to a loopback port. Once cut, it silently drops all traffic in both directions. */
public final class SilencedLink implements AutoCloseable {

  private final int target;
  private final ServerSocket listener;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();
  private volatile boolean silent;

  public SilencedLink(int target) {
    this.target = target;
    try {
      listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    start(this::accept);
  }

  public int port() {
    return listener.getLocalPort();
  }

  public void cut() {
    silent = true;
  }

  /** Closes the existing connections, which have lost data, and forwards new ones again. */
  public void heal() {
    silent = false;
    Set.copyOf(open).forEach(this::end);
  }

  private void accept() {
    try {
      while (true) {
        Socket from = listener.accept();
        open.add(from);
        if (!silent) {
          Socket to = new Socket(InetAddress.getLoopbackAddress(), target);
          open.add(to);
          start(() -> forward(from, to));
          start(() -> forward(to, from));
        }
      }
    } catch (IOException closed) {
      if (!listener.isClosed()) {
        // The target is not listening yet; the caller will retry.
        Set.copyOf(open).forEach(this::end);
        accept();
      }
    }
  }

  private void forward(Socket from, Socket to) {
    byte[] buffer = new byte[8192];
    try {
      from.setTcpNoDelay(true);
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        if (!silent) {
          out.write(buffer, 0, read);
        }
      }
    } catch (IOException ended) {
      // One side has disconnected.
    }
    end(from);
    end(to);
  }

  private void end(Socket socket) {
    open.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void start(Runnable task) {
    Thread thread = new Thread(task, "silenced-link");
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    heal();
  }
}
