package org.tallyring.connection;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringClient;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/**
 * The TLS and authentication options of a command.
 *
 * @param encrypted whether to use TLS
 * @param authorities the trusted CA certificates; null for the JDK's trust store
 * @param certificate the client certificate; null for none
 * @param key its private key; null for none
 * @param tokenFile a file with the bearer token, which overrides {@code token}; null for none
 * @param token the bearer token; null for none
 */
public record Login(
    boolean encrypted,
    @Nullable Path authorities,
    @Nullable Path certificate,
    @Nullable Path key,
    @Nullable Path tokenFile,
    @Nullable String token) {

  /** Anonymous and plaintext. */
  public static final Login NONE = new Login(false, null, null, null, null, null);

  /** An admin login over TLS, from the files of a CA certificate and a token. */
  public static Login asAdmin(Path authority, Path adminToken) {
    return new Login(true, authority, null, null, adminToken, null);
  }

  /**
   * Loads the credentials for a direct connection.
   *
   * @throws ConnectorException if a file cannot be used
   */
  public Credentials credentials() {
    return orUsageError(() ->
        Credentials.of(
            encrypted ? CertificateFiles.open(certificate, key, authorities) : null,
            tokenFile != null
                ? ShownToken.in(tokenFile)
                : token == null ? null : ShownToken.of(token)));
  }

  /**
   * Applies these options to a client builder.
   *
   * @throws ConnectorException if a file cannot be used
   */
  public TallyringClient.Builder applyTo(TallyringClient.Builder client) {
    credentials();
    if (encrypted) {
      client.tls();
    }
    if (authorities != null) {
      client.tls(authorities);
    }
    if (certificate != null && key != null) {
      client.certificate(certificate, key);
    }
    if (tokenFile != null) {
      client.tokenFile(tokenFile);
    } else if (token != null) {
      client.token(token);
    }
    return client;
  }

  private static <T> T orUsageError(Supplier<T> read) {
    try {
      return read.get();
    } catch (IllegalArgumentException e) {
      throw ConnectorException.invalid(String.valueOf(e.getMessage()));
    }
  }
}
