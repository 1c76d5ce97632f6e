package org.tallyring.console.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.credential.Credentials;

/**
 * A connection on which an aggregator is asked by gRPC-Web: HTTP/1.1 with the status behind the
 * message, which needs nothing but a socket. It takes whole answers and nothing else; the first
 * failure ends it. Used by one thread.
 */
final class GrpcWebConnection implements AutoCloseable {

  private static final String CONTENT_TYPE = "application/grpc-web+proto";

  /** Before each message and the status: what follows, and how many bytes of it. */
  private static final int PREFIX_BYTES = 5;

  private static final byte MESSAGE = 0;
  private static final byte STATUS = (byte) 0x80;

  private static final int MAX_HEADER_BYTES = 16 << 10;

  private final HostPort server;
  private final Duration limit;
  private final Credentials credentials;
  private final int maxAnswerBytes;
  private @Nullable Socket socket;
  private @Nullable InputStream in;

  /**
   * A connection that is made at the first question.
   *
   * @param limit how long it may take to be made, and each answer to begin
   */
  GrpcWebConnection(HostPort server, Duration limit, Credentials credentials, int maxAnswerBytes) {
    this.server = server;
    this.limit = limit;
    this.credentials = credentials;
    this.maxAnswerBytes = maxAnswerBytes;
  }

  /**
   * Asks and waits for the answer.
   *
   * @param method with its service
   * @param question the message
   * @throws IOException if anything else came than an answer, or nothing in time
   */
  byte[] ask(String method, byte[] question) throws IOException {
    if (socket == null) {
      // Known before it is connected, so that it is closed whatever becomes of it.
      socket = new Socket();
      socket = connected(socket);
      in = new BufferedInputStream(socket.getInputStream());
    }
    if (in == null) {
      throw new EOFException("closed");
    }
    socket.getOutputStream().write(request(method, question));
    return message(body(in));
  }

  private Socket connected(Socket plain) throws IOException {
    int limitMillis = Math.toIntExact(Math.max(1, limit.toMillis()));
    plain.connect(new InetSocketAddress(server.host(), server.port()), limitMillis);
    plain.setSoTimeout(limitMillis);
    plain.setTcpNoDelay(true);
    SSLContext encryption = credentials.context().orElse(null);
    if (encryption == null) {
      return plain;
    }
    SSLSocket encrypted =
        (SSLSocket)
            encryption.getSocketFactory().createSocket(plain, server.host(), server.port(), true);
    SSLParameters parameters = encrypted.getSSLParameters();
    // Without it any certificate of the authority would do, whoever's it is.
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    encrypted.setSSLParameters(parameters);
    return encrypted;
  }

  private byte[] request(String method, byte[] question) {
    String token =
        credentials.token().map(text -> "authorization: Bearer " + text + "\r\n").orElse("");
    byte[] header =
        ("POST /"
                + method
                + " HTTP/1.1\r\n"
                + "host: "
                + server
                + "\r\n"
                + token
                + "content-type: "
                + CONTENT_TYPE
                + "\r\n"
                + "content-length: "
                + (PREFIX_BYTES + question.length)
                + "\r\n\r\n")
            .getBytes(ISO_8859_1);
    return ByteBuffer.allocate(header.length + PREFIX_BYTES + question.length)
        .put(header)
        .put(MESSAGE)
        .putInt(question.length)
        .put(question)
        .array();
  }

  private byte[] body(InputStream answer) throws IOException {
    if (!line(answer).startsWith("HTTP/1.1 200")) {
      throw new IOException("the HTTP status is not 200");
    }
    int length = -1;
    boolean understood = false;
    for (String header = line(answer); !header.isEmpty(); header = line(answer)) {
      int colon = header.indexOf(':');
      String value = header.substring(colon + 1).strip();
      switch (header.substring(0, Math.max(0, colon)).toLowerCase(Locale.ROOT)) {
        case "content-length" -> length = Integer.parseInt(value);
        case "content-type" -> understood = value.equals(CONTENT_TYPE);
        default -> {}
      }
    }
    if (!understood || length < 0 || length > maxAnswerBytes) {
      throw new IOException("the response has an unexpected content type or length");
    }
    byte[] body = answer.readNBytes(length);
    if (body.length < length) {
      throw new EOFException("the response is truncated");
    }
    return body;
  }

  private static String line(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0 || line.length() == MAX_HEADER_BYTES) {
        throw new EOFException("a response header is truncated or too long");
      }
      if (next != '\r') {
        line.append((char) next);
      }
    }
    return line.toString();
  }

  /** The only message of an answer, if the status behind it says that all is well. */
  private static byte[] message(byte[] body) throws IOException {
    ByteBuffer left = ByteBuffer.wrap(body);
    byte[] message = part(left, MESSAGE);
    String status = new String(part(left, STATUS), ISO_8859_1);
    if (!status.lines().anyMatch("grpc-status: 0"::equals)) {
      throw new IOException(status);
    }
    return message;
  }

  private static byte[] part(ByteBuffer left, byte kind) throws IOException {
    if (left.remaining() < PREFIX_BYTES || left.get() != kind) {
      throw new IOException("the response lacks the expected gRPC-Web frame");
    }
    int length = left.getInt();
    if (length < 0 || length > left.remaining()) {
      throw new IOException("a gRPC-Web frame has the invalid length " + length);
    }
    byte[] part = new byte[length];
    left.get(part);
    return part;
  }

  @Override
  public void close() {
    if (socket != null) {
      try {
        socket.close();
      } catch (IOException nobodyMinds) {
        // Nothing is to come from it any more.
      }
    }
    in = null;
  }
}
