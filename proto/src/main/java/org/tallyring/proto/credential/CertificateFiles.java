package org.tallyring.proto.credential;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate that a process shows, and the authorities whose certificates it accepts, out of
 * PEM files. Connections made after {@link #readAgain()} use what is in the files then; those that
 * exist go on. Thread-safe.
 */
public final class CertificateFiles {

  private static final byte[] NOTHING = {};

  private final @Nullable Path certificate;
  private final @Nullable Path key;
  private final @Nullable Path authorities;
  private final @Nullable AdvancedTlsX509KeyManager keys;
  private final @Nullable AdvancedTlsX509TrustManager trust;

  /** What was in the files when they were last read, taken or not. */
  private Contents seen;

  /** Whether {@link #seen} is wrong and nobody has been told. */
  private boolean untold;

  private volatile @Nullable X509Certificate own;

  private CertificateFiles(
      @Nullable Path certificate, @Nullable Path key, @Nullable Path authorities) {
    this.certificate = certificate;
    this.key = key;
    this.authorities = authorities;
    keys = certificate == null ? null : new AdvancedTlsX509KeyManager();
    try {
      trust = authorities == null ? null : AdvancedTlsX509TrustManager.newBuilder().build();
      seen = read();
      take(seen);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException("certificates: cannot be used: " + e.getMessage(), e);
    }
  }

  /**
   * Reads the files.
   *
   * @param certificate the certificate to show, with those between it and its authority; null for
   *     none
   * @param key its private key; null for none
   * @param authorities whose certificates are accepted; null for those that the system knows
   * @throws IllegalArgumentException if one cannot be read, is no longer valid, or does not fit the
   *     others
   */
  public static CertificateFiles open(
      @Nullable Path certificate, @Nullable Path key, @Nullable Path authorities) {
    if (certificate == null && key != null) {
      throw new IllegalArgumentException(
          "certificate: none (expected: the certificate for " + key + ")");
    }
    if (certificate != null && key == null) {
      throw new IllegalArgumentException(
          "key: none (expected: the private key for " + certificate + ")");
    }
    return new CertificateFiles(certificate, key, authorities);
  }

  /** Shows the certificate; null if there is none. */
  public @Nullable X509ExtendedKeyManager keyManager() {
    return keys;
  }

  /** Accepts certificates of the authorities; null if those of the system are meant. */
  public @Nullable X509ExtendedTrustManager trustManager() {
    return trust;
  }

  /** Both, for whoever makes connections by Java's own means. */
  public SSLContext context() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          keys == null ? null : new KeyManager[] {keys},
          trust == null ? null : new TrustManager[] {trust},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support TLS", e);
    }
  }

  /** When the certificate ends; empty if there is none. */
  public Optional<Instant> end() {
    return own().map(shown -> shown.getNotAfter().toInstant());
  }

  /** The certificate that is shown; empty if there is none. */
  public Optional<X509Certificate> own() {
    return Optional.ofNullable(own);
  }

  /**
   * Takes what is in the files now, if it has changed and fits together. What is wrong is told
   * once, and not at first: files that are replaced one after the other do not fit for a moment.
   */
  public synchronized void readAgain() {
    Contents now;
    try {
      now = read();
    } catch (IllegalArgumentException e) {
      now = new Contents(NOTHING, NOTHING, NOTHING, e.getMessage());
    }
    if (now.equals(seen) && !untold) {
      return;
    }
    try {
      take(now);
      seen = now;
      untold = false;
      log()
          .info(
              "Reloaded the certificates{}",
              end().map(end -> "; this process's certificate expires at " + end).orElse(""));
    } catch (IllegalArgumentException | GeneralSecurityException | IOException e) {
      if (untold && now.equals(seen)) {
        log().warn("{}; the previous certificates stay in use", e.getMessage());
        untold = false;
      } else {
        untold = true;
      }
      seen = now;
    }
  }

  private Contents read() {
    return new Contents(
        content("certificate", certificate), content("key", key), content("ca", authorities), null);
  }

  private static byte[] content(String name, @Nullable Path file) {
    try {
      return file == null ? NOTHING : Files.readAllBytes(file);
    } catch (IOException e) {
      throw new IllegalArgumentException(name + ": " + file + " (expected: a readable file)", e);
    }
  }

  /** Checks everything before anything is used. */
  private void take(Contents contents) throws GeneralSecurityException, IOException {
    if (contents.unreadable != null) {
      throw new IllegalArgumentException(contents.unreadable);
    }
    X509Certificate[] accepted =
        authorities == null ? null : Pem.certificates("ca", authorities, contents.authorities);
    if (keys != null && certificate != null && key != null) {
      X509Certificate[] chain = Pem.certificates("certificate", certificate, contents.certificate);
      PrivateKey secret = Pem.key(key, contents.key, chain[0]);
      Pem.requireUsable(certificate, chain[0], secret);
      keys.updateIdentityCredentials(chain, secret);
      own = chain[0];
    }
    if (trust != null && accepted != null) {
      trust.updateTrustCredentials(accepted);
    }
  }

  /** Asked for when there is something to say: setting logging up takes longer than a question. */
  private static Logger log() {
    return LoggerFactory.getLogger(CertificateFiles.class);
  }

  /** What the files had in them, or why they could not be read. */
  private record Contents(
      byte[] certificate, byte[] key, byte[] authorities, @Nullable String unreadable) {

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Contents that
          && Arrays.equals(certificate, that.certificate)
          && Arrays.equals(key, that.key)
          && Arrays.equals(authorities, that.authorities)
          && Objects.equals(unreadable, that.unreadable);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(certificate);
    }
  }
}
