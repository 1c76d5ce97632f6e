package org.tallyring.access;

import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsServerCredentials;
import io.grpc.TlsServerCredentials.ClientAuth;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;

/**
 * How a server of the cluster shows who it is, whom it lets in, and as whom it calls the others.
 *
 * @param certificates what it shows; null for connections that are not encrypted
 * @param gate whom it lets in
 * @param peers how it reaches the other servers
 * @param audit takes a line for each call that changes more than counts; null for nobody
 */
public record ServerSecurity(
    @Nullable CertificateFiles certificates,
    Authenticator gate,
    Credentials peers,
    @Nullable Consumer<String> audit) {

  /** Everybody may do everything, and read what others send. */
  public static final ServerSecurity NONE =
      new ServerSecurity(null, Authenticator.OPEN, Credentials.NONE, null);

  /** Refuses a server that would show nothing. */
  public ServerSecurity {
    if (certificates != null && certificates.keyManager() == null) {
      throw new IllegalArgumentException("certificate: none (expected: the server's certificate)");
    }
    if (!gate.knowsAsPeer(peers, certificates)) {
      throw new IllegalArgumentException(
          "callers: this server is not listed; add its certificate or token with the role peer,"
              + " so that the servers can authenticate to each other");
    }
  }

  /** For a gRPC server. A caller may show a certificate, and need not. */
  public ServerCredentials forServer() {
    if (certificates == null) {
      return InsecureServerCredentials.create();
    }
    KeyManager shown = certificates.keyManager();
    TlsServerCredentials.Builder server = TlsServerCredentials.newBuilder().keyManager(shown);
    TrustManager accepted = certificates.trustManager();
    if (accepted != null) {
      server.trustManager(accepted).clientAuth(ClientAuth.OPTIONAL);
    }
    return server.build();
  }

  /** When the server's certificate ends; empty if it has none. */
  public Optional<Instant> certificateEnd() {
    return certificates == null ? Optional.empty() : certificates.end();
  }

  /** Whether there is a file that may change. */
  public boolean isFromFiles() {
    return certificates != null || !gate.isOpen() || peers.isFromFiles();
  }

  /** Takes what is in all files now. */
  public void readAgain() {
    if (certificates != null) {
      certificates.readAgain();
    }
    gate.readAgain();
    peers.readAgain();
  }

  /**
   * What is to be said of a server that listens on an address; empty if it is safe there.
   *
   * @param host the address that it listens on
   */
  public Optional<String> warning(String host) {
    if (isLoopback(host)) {
      return Optional.empty();
    }
    if (gate.isOpen()) {
      return Optional.of(
          "authentication is off: any client that can reach "
              + host
              + " can read and delete all data; see docs/guides/security.md");
    }
    return certificates == null
        ? Optional.of(
            "TLS is off: tokens and counts are sent to "
                + host
                + " in plaintext; see docs/guides/security.md")
        : Optional.empty();
  }

  private static boolean isLoopback(String host) {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException unknown) {
      return false;
    }
  }
}
