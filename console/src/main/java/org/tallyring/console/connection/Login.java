package org.tallyring.console.connection;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.tallyring.client.TallyringClient;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.credential.ShownToken;

/**
 * As whom a server is asked, and whether the connection is encrypted.
 *
 * @param encrypted whether it is
 * @param authorities whose certificates servers may show; null for those that the JDK knows
 * @param certificate what is shown to them; null for none
 * @param key its key; null for none
 * @param tokenFile where the token is; null for none
 * @param token the token; null for none
 */
public record Login(
    boolean encrypted,
    @Nullable Path authorities,
    @Nullable Path certificate,
    @Nullable Path key,
    @Nullable Path tokenFile,
    @Nullable String token) {

  /** As nobody, and not encrypted. */
  public static final Login NONE = new Login(false, null, null, null, null, null);

  /** An admin login over TLS, from the files of a CA certificate and a token. */
  public static Login asAdmin(Path authority, Path adminToken) {
    return new Login(true, authority, null, null, adminToken, null);
  }

  /**
   * For a connection of our own.
   *
   * @throws CliException if a file cannot be used
   */
  public Credentials credentials() {
    return usable(
        () ->
            Credentials.of(
                encrypted ? CertificateFiles.open(certificate, key, authorities) : null,
                tokenFile != null
                    ? ShownToken.in(tokenFile)
                    : token == null ? null : ShownToken.of(token)));
  }

  /**
   * For a client.
   *
   * @throws CliException if a file cannot be used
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

  private static <T> T usable(Supplier<T> read) {
    try {
      return read.get();
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }
}
