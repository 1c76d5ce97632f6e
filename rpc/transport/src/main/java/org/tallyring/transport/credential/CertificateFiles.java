package org.tallyring.transport.credential;

import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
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
 * A process's TLS certificate and trusted CAs, loaded from PEM files. {@link #reload()} affects new
 * connections only. Thread-safe.
 */
public final class CertificateFiles {

  /** The remedy for a certificate that has expired, or will soon. */
  public static final String RENEWAL_ADVICE =
      "Renew it with `tally init certificate` or your CA, and copy it to every host. Servers reload it without a restart";

  private static final Duration EXPIRY_NOTICE = Duration.ofDays(30);
  private static final byte[] EMPTY = {};

  private final @Nullable Path certificate;
  private final @Nullable Path key;
  private final @Nullable Path authorities;
  private final @Nullable AdvancedTlsX509KeyManager keys;
  private final @Nullable AdvancedTlsX509TrustManager trust;

  /** The contents at the last read, valid or not. */
  private Contents lastRead;

  /** Whether {@link #lastRead} is invalid and this has not been logged yet. */
  private boolean warningPending;

  private Optional<String> loggedExpiry = Optional.empty();
  private volatile @Nullable X509Certificate own;

  private CertificateFiles(
      @Nullable Path certificate,
      @Nullable Path key,
      @Nullable Path authorities,
      @Nullable SslSocketAndEnginePeerVerifier verifier) {
    this.certificate = certificate;
    this.key = key;
    this.authorities = authorities;
    keys = certificate == null ? null : new AdvancedTlsX509KeyManager();
    try {
      trust =
          authorities == null
              ? null
              : AdvancedTlsX509TrustManager.newBuilder()
                  .setSslSocketAndEnginePeerVerifier(verifier)
                  .build();
      lastRead = read();
      install(lastRead);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException("certificates: cannot be used: " + e.getMessage(), e);
    }
  }

  /**
   * Loads the files.
   *
   * @param certificate the certificate, followed by any intermediate certificates; null for none
   * @param key its private key; null for none
   * @param authorities the trusted CA certificates; null for the system's trust store
   * @throws IllegalArgumentException if a file is unreadable, the certificate is not currently
   *     valid, or the key does not match it
   */
  public static CertificateFiles open(
      @Nullable Path certificate, @Nullable Path key, @Nullable Path authorities) {
    return open(certificate, key, authorities, null);
  }

  /**
   * As {@link #open(Path, Path, Path)}, with a further check of each peer that the CAs have signed.
   */
  public static CertificateFiles open(
      @Nullable Path certificate,
      @Nullable Path key,
      @Nullable Path authorities,
      @Nullable SslSocketAndEnginePeerVerifier verifier) {
    if (certificate == null && key != null) {
      throw new IllegalArgumentException(
          "certificate: none (expected: the certificate for " + key + ")");
    }
    if (certificate != null && key == null) {
      throw new IllegalArgumentException(
          "key: none (expected: the private key for " + certificate + ")");
    }
    return new CertificateFiles(certificate, key, authorities, verifier);
  }

  /** Returns the key manager; null if there is no certificate. */
  public @Nullable X509ExtendedKeyManager keyManager() {
    return keys;
  }

  /** Returns the trust manager; null if the system's trust store applies. */
  public @Nullable X509ExtendedTrustManager trustManager() {
    return trust;
  }

  /** Returns a context with both managers, for connections that do not use gRPC. */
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

  /** Returns when the certificate expires; empty if there is none. */
  public Optional<Instant> end() {
    return own().map(leaf -> leaf.getNotAfter().toInstant());
  }

  /** Describes an expiry that is less than 30 days ahead, or past; empty for a later one. */
  public static Optional<String> describeExpiry(Duration left) {
    if (left.isNegative()) {
      return Optional.of("the TLS certificate has expired, so new connections fail");
    }
    return left.compareTo(EXPIRY_NOTICE) < 0
        ? Optional.of(
            "the TLS certificate expires within "
                + (left.toDays() == 0 ? "a day" : left.toDays() + 1 + " days"))
        : Optional.empty();
  }

  /** Returns a warning with its remedy if the certificate has expired, or will soon. */
  public Optional<String> expiryWarning() {
    return end()
        .flatMap(end -> describeExpiry(Duration.between(Instant.now(), end)))
        .map(problem -> problem + ". " + RENEWAL_ADVICE);
  }

  /** Returns this process's certificate; empty if there is none. */
  public Optional<X509Certificate> own() {
    return Optional.ofNullable(own);
  }

  /**
   * Reloads the files if they have changed and are valid. Invalid contents are logged once, on the
   * second read, because files that are replaced one by one are briefly inconsistent.
   */
  public synchronized void reload() {
    installChanges();
    // The text changes once a day.
    Optional<String> expiry = expiryWarning();
    if (expiry.isPresent() && !expiry.equals(loggedExpiry)) {
      log().warn("{}: {}", certificate, expiry.get());
    }
    loggedExpiry = expiry;
  }

  private void installChanges() {
    Contents current;
    try {
      current = read();
    } catch (IllegalArgumentException e) {
      current = new Contents(EMPTY, EMPTY, EMPTY, e.getMessage());
    }
    if (current.equals(lastRead) && !warningPending) {
      return;
    }
    try {
      install(current);
      lastRead = current;
      warningPending = false;
      log()
          .info(
              "Reloaded the certificates{}",
              end().map(end -> "; this process's certificate expires at " + end).orElse(""));
    } catch (IllegalArgumentException | GeneralSecurityException | IOException e) {
      if (warningPending && current.equals(lastRead)) {
        log().warn("{}; the previous certificates stay in use", e.getMessage());
        warningPending = false;
      } else {
        warningPending = true;
      }
      lastRead = current;
    }
  }

  private Contents read() {
    return new Contents(
        content("certificate", certificate), content("key", key), content("ca", authorities), null);
  }

  private static byte[] content(String name, @Nullable Path file) {
    try {
      return file == null ? EMPTY : Files.readAllBytes(file);
    } catch (IOException e) {
      throw new IllegalArgumentException(name + ": " + file + " (expected: a readable file)", e);
    }
  }

  /** Validates all contents before it installs any. */
  private void install(Contents contents) throws GeneralSecurityException, IOException {
    if (contents.readError != null) {
      throw new IllegalArgumentException(contents.readError);
    }
    X509Certificate[] trusted =
        authorities == null ? null : Pem.certificates("ca", authorities, contents.authorities);
    if (keys != null && certificate != null && key != null) {
      X509Certificate[] chain = Pem.certificates("certificate", certificate, contents.certificate);
      PrivateKey privateKey = Pem.key(key, contents.key, chain[0]);
      Pem.requireUsable(certificate, chain[0], privateKey);
      keys.updateIdentityCredentials(chain, privateKey);
      own = chain[0];
    }
    if (trust != null && trusted != null) {
      trust.updateTrustCredentials(trusted);
    }
  }

  /** Looked up lazily, because initializing logging takes longer than a query. */
  private static Logger log() {
    return LoggerFactory.getLogger(CertificateFiles.class);
  }

  /** The contents of the files, or the error from reading them. */
  private record Contents(
      byte[] certificate, byte[] key, byte[] authorities, @Nullable String readError) {

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Contents that
          && Arrays.equals(certificate, that.certificate)
          && Arrays.equals(key, that.key)
          && Arrays.equals(authorities, that.authorities)
          && Objects.equals(readError, that.readError);
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(certificate);
    }
  }
}
