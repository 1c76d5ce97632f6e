package org.tallyring.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.Closer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.testkit.Tier;
import org.tallyring.testkit.Waits;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** Tests stalled uploads and proxies, with sockets on loopback. */
@Tag(Tier.EXTENDED)
final class S3HttpClientTest {

  private static final String OK =
      "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
  private static final SSLSocketFactory DEFAULT_SOCKETS =
      HttpsURLConnection.getDefaultSSLSocketFactory();

  private static SSLContext tls;

  private final Closer closer = Closer.create();
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** The head of each request, after the name of the listener that received it. */
  private final List<String> requests = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void trustOwnCertificate(@TempDir Path directory) throws Exception {
    List<String> command =
        new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/keytool"));
    command.addAll(
        List.of(
            "-genkeypair -keyalg EC -dname CN=s3 -ext san=ip:127.0.0.1 -keystore keys -storepass secret"
                .split(" ")));
    assertThat(new ProcessBuilder(command).directory(directory.toFile()).start().waitFor())
        .isZero();
    KeyStore store =
        KeyStore.getInstance(directory.resolve("keys").toFile(), "secret".toCharArray());
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, "secret".toCharArray());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    HttpsURLConnection.setDefaultSSLSocketFactory(tls.getSocketFactory());
  }

  @AfterAll
  static void restoreTrust() {
    HttpsURLConnection.setDefaultSSLSocketFactory(DEFAULT_SOCKETS);
  }

  @AfterEach
  void stop() throws IOException {
    threads.shutdownNow();
    closer.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void retriesAnUploadThatTheServerStopsReading(String scheme) throws IOException {
    String endpoint = scheme + "://" + listen("stalling", scheme);

    var _ = threads.submit(() -> upload(endpoint, Map.of(), Duration.ofSeconds(1), 16 << 20));

    await().until(() -> requests.size() > 1);
  }

  @ParameterizedTest
  @CsvSource({
    "https, '', secure CONNECT",
    "http, '', plain PUT",
    "https, 'other.example, 127.0.0.1', direct PUT",
    "https, .0.1, direct PUT",
    "https, 7.0.0.1, secure CONNECT",
    "http, *, direct PUT"
  })
  void choosesTheProxyByScheme(String scheme, String exempt, String expected) throws IOException {
    Map<String, String> environment =
        Map.of(
            "HTTP_PROXY",
            "http://ada:p%40ss@" + listen("plain", "http"),
            "https_proxy",
            "ada:p%40ss@" + listen("secure", "http"),
            "NO_PROXY",
            exempt);

    upload(scheme + "://" + listen("direct", scheme), environment, Waits.TIMEOUT, 1);

    assertThat(requests.get(0)).startsWith(expected);
    assertThat(requests)
        .noneMatch(head -> head.matches("(?is)(direct|tunneled).*proxy-authorization.*"));
  }

  private static void upload(
      String endpoint, Map<String, String> environment, Duration timeout, int bytes) {
    try (S3HttpClient http = new S3HttpClient(environment, timeout);
        S3Client client =
            S3Clients.builder(URI.create(endpoint))
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .httpClient(http)
                .build()) {
      client.putObject(
          request -> request.bucket("bucket").key("key"), RequestBody.fromBytes(new byte[bytes]));
    }
  }

  private String listen(String name, String scheme) throws IOException {
    ServerSocket listener =
        closer.register(
            new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
    var _ =
        threads.submit(() -> {
          while (true) {
            Socket socket = listener.accept();
            var unusedResult =
                threads.submit(() -> {
                  try (socket) {
                    serve(name, scheme.equals("https") ? withTls(socket) : socket);
                  }
                  return null;
                });
          }
        });
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private static Socket withTls(Socket socket) throws IOException {
    return tls.getSocketFactory().createSocket(socket, null, true);
  }

  /** A proxy requires a password, and then responds in place of the server. */
  private void serve(String name, Socket socket) throws IOException, InterruptedException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) in.readByte());
    }
    requests.add(name + " " + head);
    if (name.equals("stalling")) {
      new CountDownLatch(1).await();
    } else if (name.matches("plain|secure") && head.indexOf("Basic YWRhOnBAc3M=") < 0) {
      socket
          .getOutputStream()
          .write(
              OK.replace("200 OK", "407 Login\r\nProxy-Authenticate: Basic realm=\"a\"")
                  .getBytes(UTF_8));
    } else if (head.indexOf("CONNECT") == 0) {
      socket.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
      serve("tunneled", withTls(socket));
    } else {
      in.readFully(
          new byte
              [Integer.parseInt(
                  head.toString().replaceFirst("(?s).*Content-Length: (\\d+).*", "$1"))]);
      socket.getOutputStream().write(OK.getBytes(UTF_8));
    }
  }
}
