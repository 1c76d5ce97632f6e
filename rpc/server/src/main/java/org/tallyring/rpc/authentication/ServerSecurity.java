package org.tallyring.rpc.authentication;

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
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;

/**
 * The TLS, authentication and audit configuration of a server.
 *
 * @param certificates the server's certificate and trusted CAs; null for plaintext
 * @param authenticator authenticates incoming calls
 * @param peers the credentials for calls to other servers
 * @param audit receives the audit log's lines; null if there is no audit log
 */
public record ServerSecurity(
    @Nullable CertificateFiles certificates,
    Authenticator authenticator,
    Credentials peers,
    @Nullable Consumer<String> audit) {

  /** No TLS and no authentication. */
  public static final ServerSecurity NONE =
      new ServerSecurity(null, Authenticator.OPEN, Credentials.NONE, null);

  /** Rejects TLS without a server certificate, and peer credentials that lack the peer role. */
  public ServerSecurity {
    if (certificates != null && certificates.keyManager() == null) {
      throw new IllegalArgumentException("certificate: none (expected: the server's certificate)");
    }
    if (!authenticator.acceptsAsPeer(peers, certificates)) {
      throw new IllegalArgumentException(
          "callers: this server is not listed; add its certificate or token with the role peer,"
              + " so that the servers can authenticate to each other");
    }
  }

  /** Returns the gRPC server credentials. Client certificates are optional. */
  public ServerCredentials forServer() {
    if (certificates == null) {
      return InsecureServerCredentials.create();
    }
    KeyManager keyManager = certificates.keyManager();
    TlsServerCredentials.Builder server = TlsServerCredentials.newBuilder().keyManager(keyManager);
    TrustManager trustManager = certificates.trustManager();
    if (trustManager != null) {
      server.trustManager(trustManager).clientAuth(ClientAuth.OPTIONAL);
    }
    return server.build();
  }

  /** Returns when the server's certificate expires; empty if it has none. */
  public Optional<Instant> certificateExpiry() {
    return certificates == null ? Optional.empty() : certificates.end();
  }

  /** Returns a warning if the server's certificate has expired, or will soon. */
  public Optional<String> certificateWarning() {
    return certificates == null ? Optional.empty() : certificates.expiryWarning();
  }

  /** Returns whether there may be files to reload. */
  public boolean isFromFiles() {
    return certificates != null || !authenticator.isOpen() || peers.isFromFiles();
  }

  /** Reloads the certificate, callers and token files. */
  public void reload() {
    if (certificates != null) {
      certificates.reload();
    }
    authenticator.reload();
    peers.reload();
  }

  /**
   * Returns a warning if a non-loopback address lacks authentication or TLS; otherwise empty.
   *
   * @param host the listen address
   */
  public Optional<String> warning(String host) {
    if (isLoopback(host)) {
      return Optional.empty();
    }
    if (authenticator.isOpen()) {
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
