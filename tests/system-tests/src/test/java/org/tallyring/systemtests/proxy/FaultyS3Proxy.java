package org.tallyring.systemtests.proxy;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.io.ByteStreams;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/** Forwards one HTTP request per connection to an S3 server, and throttles or cuts some of them. */
public final class FaultyS3Proxy implements AutoCloseable {

  /** What happens to a request. */
  public enum Fault {
    NONE,
    THROTTLE,
    /** Resets the connection within a large request. */
    CUT_UPLOAD,
    /** Ends a large response early, with an orderly close. */
    CUT_DOWNLOAD
  }

  private static final int CUT_AFTER_BYTES = 20_000;
  private static final String SLOW_DOWN = "<Error><Code>SlowDown</Code></Error>";

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Set<Fault> injected = ConcurrentHashMap.newKeySet();
  private final int serverPort;
  private final Function<String, Fault> faults;

  /**
   * Starts a proxy.
   *
   * @param faults chooses the fault from the request line
   */
  public FaultyS3Proxy(int serverPort, Function<String, Fault> faults) throws IOException {
    this.serverPort = serverPort;
    this.faults = faults;
    threads.execute(this::accept);
  }

  public String endpoint() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  /** The faults that have taken effect. */
  public Set<Fault> injected() {
    return Set.copyOf(injected);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        threads.execute(() -> serve(client));
      }
    } catch (IOException closed) {
      threads.shutdownNow();
    }
  }

  private void serve(Socket client) {
    try (client;
        Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
      InputStream in = new BufferedInputStream(client.getInputStream());
      String head = readHead(in);
      Fault fault = faults.apply(head.lines().findFirst().orElse(""));
      if (fault == Fault.THROTTLE) {
        injected.add(fault);
        client
            .getOutputStream()
            .write(
                "HTTP/1.1 503 Slow Down\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(SLOW_DOWN.length(), SLOW_DOWN)
                    .getBytes(US_ASCII));
        client.shutdownOutput();
        in.transferTo(OutputStream.nullOutputStream());
        return;
      }
      server
          .getOutputStream()
          .write(head.replace("Connection: keep-alive", "Connection: close").getBytes(US_ASCII));
      threads.execute(() -> copy(in, server, fault, fault == Fault.CUT_UPLOAD));
      copy(server.getInputStream(), client, fault, fault == Fault.CUT_DOWNLOAD);
    } catch (IOException broken) {
      // To the client this looks like a cut.
    }
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      head.append((char) next);
    }
    return head.toString();
  }

  private void copy(InputStream in, Socket to, Fault fault, boolean cut) {
    try (to) {
      long copied =
          ByteStreams.limit(in, cut ? CUT_AFTER_BYTES : Long.MAX_VALUE)
              .transferTo(to.getOutputStream());
      if (cut && copied == CUT_AFTER_BYTES) {
        injected.add(fault);
      }
    } catch (IOException broken) {
      // The other direction has ended.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
