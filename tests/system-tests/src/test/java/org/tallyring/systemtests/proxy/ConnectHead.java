package org.tallyring.systemtests.proxy;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** The target of an HTTP proxy request, {@code CONNECT host:port HTTP/1.1}. */
record ConnectHead(String host, int port) {

  /** Reads the request line and headers, and no byte beyond them. */
  static ConnectHead read(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("connection: ended in the head (expected: CONNECT host:port)");
      }
      head.append((char) next);
    }
    String[] words = head.toString().split(" ", 3);
    if (!words[0].equals("CONNECT")) {
      throw new IOException("method: " + words[0] + " (expected: CONNECT)");
    }
    int colon = words[1].lastIndexOf(':');
    return new ConnectHead(
        words[1].substring(0, colon), Integer.parseInt(words[1].substring(colon + 1)));
  }

  Socket connect() throws IOException {
    return new Socket(host, port);
  }

  /** Tells the client that the tunnel is established. */
  static void accept(OutputStream out) throws IOException {
    out.write("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
  }
}
