package org.tallyring.shardserver.coordination.curator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.QuorumX509Util;
import org.apache.zookeeper.server.quorum.UnifiedServerSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.rpc.certificate.ServerCertificates;
import org.tallyring.transport.credential.CertificateFiles;

/** Tests TLS between the servers of an ensemble, using ZooKeeper's quorum sockets. */
final class ZooKeeperTlsTest {

  @TempDir Path directory;

  private final QuorumX509Util sockets = new QuorumX509Util();
  private CertificateFiles files;
  private ServerSocket server;

  @BeforeEach
  void listen() throws IOException {
    issue();
    files =
        ServerCertificates.open(
            directory.resolve("server.pem"),
            directory.resolve("server.key"),
            directory.resolve(CertificateAuthority.CERTIFICATE));
    ZooKeeperTls.use(files);
    server = new UnifiedServerSocket(sockets, false);
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  @AfterEach
  void close() throws IOException {
    server.close();
    sockets.close();
  }

  private void issue() throws IOException {
    issue("localhost");
  }

  private void issue(String host) throws IOException {
    Instant now = Instant.now();
    CertificateAuthority.in(directory, now)
        .issue(
            ServerCertificates.NAME,
            List.of(host),
            now,
            directory.resolve("server.pem"),
            directory.resolve("server.key"));
  }

  /** Exchanges one byte, and returns the certificate that the server presented. */
  private String handshake(Socket caller, String host) throws Exception {
    CompletableFuture<Integer> received =
        CompletableFuture.supplyAsync(() -> {
          try (Socket accepted = server.accept()) {
            int first = accepted.getInputStream().read();
            accepted.getOutputStream().write(first);
            return first;
          } catch (IOException refused) {
            return -1;
          }
        });
    try (caller) {
      caller.connect(new InetSocketAddress(host, server.getLocalPort()));
      caller.getOutputStream().write(7);
      assertThat(caller.getInputStream().read()).isEqualTo(7);
      return ((SSLSocket) caller).getSession().getPeerCertificates()[0].toString();
    } finally {
      assertThat(received.join()).isIn(7, -1);
    }
  }

  @Test
  void newConnectionsUseARenewedCertificate() throws Exception {
    String first = handshake(sockets.createSSLSocket(), "localhost");
    assertThat(handshake(sockets.createSSLSocket(), "localhost")).isEqualTo(first);

    issue();
    files.reload();

    await().until(() -> !handshake(sockets.createSSLSocket(), "localhost").equals(first));
  }

  @Test
  void rejectsAServerWhoseCertificateLacksItsHost() {
    assertThatThrownBy(() -> handshake(sockets.createSSLSocket(), "127.0.0.1"))
        .isInstanceOf(SSLException.class)
        .hasMessageContaining("127.0.0.1");
  }

  /** The reverse name of 127.0.0.1 is localhost, which this certificate does not have. */
  @Test
  void aClientVerifiesTheConfiguredAddressAndNotItsReverseName() throws Exception {
    issue("127.0.0.1");
    files.reload();
    ZKClientConfig config;
    try {
      ZooKeeperTls.useInClients(files);
      config = new ZKClientConfig();
    } finally {
      // The other tests in this JVM connect without TLS.
      List.of("zookeeper.client.secure", "zookeeper.clientCnxnSocket", "zookeeper.sasl.client")
          .forEach(System::clearProperty);
    }

    ZooKeeper client =
        new ZooKeeper("127.0.0.1:" + server.getLocalPort(), 30_000, event -> {}, config);
    try (ServerSocket listening = server;
        Socket accepted = listening.accept()) {
      assertThat(accepted.getInputStream().read()).as("first byte after the handshake").isZero();
    } finally {
      client.close();
    }
  }

  @Test
  void rejectsAPeerWithoutACertificate() throws Exception {
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {files.trustManager()}, null);

    assertThatThrownBy(() -> handshake(anonymous.getSocketFactory().createSocket(), "localhost"))
        .isInstanceOf(IOException.class);
  }

  @Test
  void rejectsACallerOfTheSameCa() throws Exception {
    Path certificate = directory.resolve("billing.pem");
    Path key = directory.resolve("billing.key");
    CertificateAuthority.in(directory, Instant.now())
        .issue("billing", List.of("localhost"), Instant.now(), certificate, key);
    SSLContext caller =
        CertificateFiles.open(certificate, key, directory.resolve(CertificateAuthority.CERTIFICATE))
            .context();

    assertThatThrownBy(() -> handshake(caller.getSocketFactory().createSocket(), "localhost"))
        .isInstanceOf(IOException.class);
  }
}
