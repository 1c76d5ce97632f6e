package org.tallyring.connection;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import org.tallyring.transport.credential.Credentials;

/**
 * Calls an aggregator over gRPC-Web, which is HTTP/1.1 with the status in a trailing frame. Accepts
 * only complete, successful responses. Not thread-safe.
 */
final class GrpcWebConnection implements AutoCloseable {

  private static final String CONTENT_TYPE = "application/grpc-web+proto";

  /** Each frame starts with a type byte and a 4-byte length. */
  private static final int PREFIX_BYTES = 5;

  private static final byte MESSAGE = 0;
  private static final byte STATUS = (byte) 0x80;

  private final HostPort server;
  private final int timeoutMillis;
  private final Credentials credentials;
  private final int maxResponseBytes;

  /** The JDK reuses a socket only with the same factory. */
  private @Nullable SSLSocketFactory tlsSockets;

  private @Nullable HttpURLConnection latest;

  /**
   * Creates a connection, which is opened by the first call.
   *
   * @param timeout the timeout for connecting and for each read
   */
  GrpcWebConnection(
      HostPort server, Duration timeout, Credentials credentials, int maxResponseBytes) {
    this.server = server;
    this.timeoutMillis = Math.toIntExact(Math.max(1, timeout.toMillis()));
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
    HttpURLConnection http = open(method);
    latest = http;
    http.setFixedLengthStreamingMode(PREFIX_BYTES + payload.length);
    try (DataOutputStream out = new DataOutputStream(http.getOutputStream())) {
      out.writeByte(MESSAGE);
      out.writeInt(payload.length);
      out.write(payload);
    }
    try (DataInputStream in = new DataInputStream(http.getInputStream())) {
      byte[] message = frame(in, MESSAGE);
      String status = new String(frame(in, STATUS), ISO_8859_1);
      if (!status.lines().anyMatch("grpc-status: 0"::equals)) {
        throw new IOException(status);
      }
      return message;
    }
  }

  private HttpURLConnection open(String method) throws IOException {
    URI uri =
        URI.create((credentials.isEncrypted() ? "https://" : "http://") + server + "/" + method);
    HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    if (http instanceof HttpsURLConnection tls) {
      if (tlsSockets == null) {
        tlsSockets = credentials.context().orElseThrow().getSocketFactory();
      }
      tls.setSSLSocketFactory(tlsSockets);
    }
    http.setConnectTimeout(timeoutMillis);
    http.setReadTimeout(timeoutMillis);
    http.setInstanceFollowRedirects(false);
    http.setDoOutput(true);
    http.setRequestProperty("Content-Type", CONTENT_TYPE);
    credentials
        .token()
        .ifPresent(token -> http.setRequestProperty("Authorization", "Bearer " + token));
    return http;
  }

  private byte[] frame(DataInputStream in, byte type) throws IOException {
    int length = in.readByte() == type ? in.readInt() : -1;
    if (length < 0 || length > maxResponseBytes) {
      throw new IOException("the response lacks the expected gRPC-Web frame");
    }
    byte[] frame = new byte[length];
    in.readFully(frame);
    return frame;
  }

  @Override
  public void close() {
    if (latest != null) {
      latest.disconnect();
    }
  }
}
