package org.tallyring.benchmarks.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.StringJoiner;

/**
 * A minimal RESP client for a Redis on loopback. Commands are buffered, and replies arrive in
 * command order. Not thread-safe.
 */
public final class RespConnection implements Closeable {

  private static final int BUFFER_BYTES = 64 << 10;
  private static final byte[] END = {'\r', '\n'};

  private final Socket socket;
  private final OutputStream out;
  private final InputStream in;

  private RespConnection(Socket socket) throws IOException {
    this.socket = socket;
    out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
    in = new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES);
  }

  static RespConnection to(int port) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    return new RespConnection(socket);
  }

  /** Encodes a command. */
  static byte[] encode(String... words) {
    StringBuilder command = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) {
      command.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
    }
    return command.toString().getBytes(US_ASCII);
  }

  /** Sends a command and waits for its reply. No other command may be in flight. */
  public String call(String... words) throws IOException {
    write(encode(words));
    flush();
    return replyTo(words);
  }

  /** As {@link #call}, for several commands in one round trip. Discards the replies. */
  public void pipeline(List<String[]> commands) throws IOException {
    for (String[] words : commands) {
      write(encode(words));
    }
    flush();
    for (String[] words : commands) {
      replyTo(words);
    }
  }

  private String replyTo(String[] words) throws IOException {
    String reply = reply();
    if (reply.startsWith("-")) {
      throw new IOException("redis: " + words[0] + ": " + reply.substring(1));
    }
    return reply;
  }

  /** Buffers encoded commands. A full buffer is sent. */
  void write(byte[] bytes) throws IOException {
    out.write(bytes);
  }

  void flush() throws IOException {
    out.flush();
  }

  /** Whether a reply has begun to arrive. */
  boolean hasReply() throws IOException {
    return in.available() > 0;
  }

  /**
   * Reads the next reply: a status, integer or bulk string, the elements of an array separated by
   * spaces, or an error with its leading minus sign.
   *
   * @throws IOException if the connection is lost, or the reply has another type
   */
  String reply() throws IOException {
    String line = line();
    return switch (line.charAt(0)) {
      case '+', ':' -> line.substring(1);
      case '-' -> line;
      case '$' -> bulk(Integer.parseInt(line.substring(1)));
      case '*' -> array(Integer.parseInt(line.substring(1)));
      default -> throw new IOException("reply: " + line + " (expected: a scalar or an array)");
    };
  }

  private String array(int length) throws IOException {
    StringJoiner elements = new StringJoiner(" ");
    for (int i = 0; i < length; i++) {
      elements.add(reply());
    }
    return elements.toString();
  }

  private String bulk(int length) throws IOException {
    if (length < 0) {
      return "";
    }
    byte[] bytes = in.readNBytes(length + END.length);
    if (bytes.length < length + END.length) {
      throw new EOFException("redis: closed the connection");
    }
    return new String(bytes, 0, length, US_ASCII);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    int next = in.read();
    while (next != '\r') {
      if (next < 0) {
        throw new EOFException("redis: closed the connection");
      }
      line.append((char) next);
      next = in.read();
    }
    in.read();
    if (line.isEmpty()) {
      throw new IOException("reply: empty line (expected: a type)");
    }
    return line.toString();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
