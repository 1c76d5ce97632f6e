package org.tallyring.connection;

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
 * A minimal gRPC-Web client for an aggregator. The protocol is HTTP/1.1 with the status in a
 * trailing frame, so it needs only a socket. Accepts only complete, successful responses, and must
 * not be reused after a failure. Not thread-safe.
 */
final class GrpcWebConnection implements AutoCloseable {

  private static final String CONTENT_TYPE = "application/grpc-web+proto";

  /** Each frame starts with a type byte and a 4-byte length. */
  private static final int PREFIX_BYTES = 5;

  private static final byte MESSAGE = 0;
  private static final byte STATUS = (byte) 0x80;

  private static final int MAX_HEADER_BYTES = 16 << 10;

  private final HostPort server;
  private final Duration timeout;
  private final Credentials credentials;
  private final int maxResponseBytes;
  private @Nullable Socket socket;
  private @Nullable InputStream in;

  /**
   * Creates a connection, which is opened by the first call.
   *
   * @param timeout the timeout for connecting and for each read
   */
  GrpcWebConnection(
      HostPort server, Duration timeout, Credentials credentials, int maxResponseBytes) {
    this.server = server;
    this.timeout = timeout;
    this.credentials = credentials;
    this.maxResponseBytes = maxResponseBytes;
  }

  /**
   * Sends a request and waits for the response message.
   *
   * @param method the full method name, including the service
   * @throws IOException on a timeout, an error status or a malformed response
   */
  byte[] call(String method, byte[] payload) throws IOException {
    if (socket == null) {
      // Assigned before connecting, so that close() releases it if connecting fails.
      socket = new Socket();
      socket = connect(socket);
      in = new BufferedInputStream(socket.getInputStream());
    }
    if (in == null) {
      throw new EOFException("closed");
    }
    socket.getOutputStream().write(request(method, payload));
    return message(body(in));
  }

  private Socket connect(Socket plain) throws IOException {
    int timeoutMillis = Math.toIntExact(Math.max(1, timeout.toMillis()));
    plain.connect(new InetSocketAddress(server.host(), server.port()), timeoutMillis);
    plain.setSoTimeout(timeoutMillis);
    plain.setTcpNoDelay(true);
    SSLContext tls = credentials.context().orElse(null);
    if (tls == null) {
      return plain;
    }
    SSLSocket tlsSocket =
        (SSLSocket) tls.getSocketFactory().createSocket(plain, server.host(), server.port(), true);
    SSLParameters parameters = tlsSocket.getSSLParameters();
    // Verifies the host name. Otherwise any certificate of the CA would be accepted.
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    tlsSocket.setSSLParameters(parameters);
    return tlsSocket;
  }

  private byte[] request(String method, byte[] payload) {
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
                + (PREFIX_BYTES + payload.length)
                + "\r\n\r\n")
            .getBytes(ISO_8859_1);
    return ByteBuffer.allocate(header.length + PREFIX_BYTES + payload.length)
        .put(header)
        .put(MESSAGE)
        .putInt(payload.length)
        .put(payload)
        .array();
  }

  private byte[] body(InputStream response) throws IOException {
    if (!line(response).startsWith("HTTP/1.1 200")) {
      throw new IOException("the HTTP status is not 200");
    }
    int length = -1;
    boolean isGrpcWeb = false;
    for (String header = line(response); !header.isEmpty(); header = line(response)) {
      int colon = header.indexOf(':');
      String value = header.substring(colon + 1).strip();
      switch (header.substring(0, Math.max(0, colon)).toLowerCase(Locale.ROOT)) {
        case "content-length" -> length = Integer.parseInt(value);
        case "content-type" -> isGrpcWeb = value.equals(CONTENT_TYPE);
        default -> {}
      }
    }
    if (!isGrpcWeb || length < 0 || length > maxResponseBytes) {
      throw new IOException("the response has an unexpected content type or length");
    }
    byte[] body = response.readNBytes(length);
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

  /** Returns the single message of a response body, if the trailing status is OK. */
  private static byte[] message(byte[] body) throws IOException {
    ByteBuffer buffer = ByteBuffer.wrap(body);
    byte[] message = frame(buffer, MESSAGE);
    String status = new String(frame(buffer, STATUS), ISO_8859_1);
    if (!status.lines().anyMatch("grpc-status: 0"::equals)) {
      throw new IOException(status);
    }
    return message;
  }

  private static byte[] frame(ByteBuffer buffer, byte type) throws IOException {
    if (buffer.remaining() < PREFIX_BYTES || buffer.get() != type) {
      throw new IOException("the response lacks the expected gRPC-Web frame");
    }
    int length = buffer.getInt();
    if (length < 0 || length > buffer.remaining()) {
      throw new IOException("a gRPC-Web frame has the invalid length " + length);
    }
    byte[] frame = new byte[length];
    buffer.get(frame);
    return frame;
  }

  @Override
  public void close() {
    if (socket != null) {
      try {
        socket.close();
      } catch (IOException ignored) {
        // The connection is no longer needed.
      }
    }
    in = null;
  }
}
