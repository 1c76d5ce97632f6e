package org.tallyring.transport.credential;

import io.grpc.ChannelCredentials;
import io.grpc.CompositeChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** The TLS settings and bearer token with which a process calls servers. Thread-safe. */
public final class Credentials {

  /** The reload interval for credential files. It is short, so that revocation is quick. */
  public static final Duration READ_EVERY = Duration.ofSeconds(5);

  /** Anonymous and plaintext. */
  public static final Credentials NONE = new Credentials(null, null);

  private final @Nullable CertificateFiles certificates;
  private final @Nullable ShownToken token;

  private Credentials(@Nullable CertificateFiles certificates, @Nullable ShownToken token) {
    this.certificates = certificates;
    this.token = token;
  }

  /**
   * Creates credentials.
   *
   * @param certificates the trusted CAs and the client certificate; null for plaintext
   * @param token sent with each call; null for none
   */
  public static Credentials of(
      @Nullable CertificateFiles certificates, @Nullable ShownToken token) {
    return certificates == null && token == null ? NONE : new Credentials(certificates, token);
  }

  /** Returns the credentials for a gRPC channel. */
  public ChannelCredentials forChannel() {
    ChannelCredentials channel =
        certificates == null ? InsecureChannelCredentials.create() : tls(certificates);
    return token == null ? channel : CompositeChannelCredentials.create(channel, token);
  }

  private static ChannelCredentials tls(CertificateFiles certificates) {
    if (JdkTls.IS_REQUIRED) {
      return JdkTls.credentials(certificates);
    }
    TlsChannelCredentials.Builder channel = TlsChannelCredentials.newBuilder();
    KeyManager keyManager = certificates.keyManager();
    if (keyManager != null) {
      channel.keyManager(keyManager);
    }
    TrustManager trustManager = certificates.trustManager();
    if (trustManager != null) {
      channel.trustManager(trustManager);
    }
    return channel.build();
  }

  /** Returns whether connections use TLS. */
  public boolean isEncrypted() {
    return certificates != null;
  }

  /** Returns the TLS context for connections that do not use gRPC; empty for plaintext. */
  public Optional<SSLContext> context() {
    return Optional.ofNullable(certificates).map(CertificateFiles::context);
  }

  /** Returns the current bearer token; empty if there is none. */
  public Optional<String> token() {
    return Optional.ofNullable(token).map(ShownToken::text);
  }

  /** Returns whether there may be files to reload. */
  public boolean isFromFiles() {
    return this != NONE;
  }

  /** Reloads the certificate and token files. */
  public void reload() {
    if (certificates != null) {
      certificates.reload();
    }
    if (token != null) {
      token.reload();
    }
  }
}
