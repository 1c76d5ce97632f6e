package org.tallyring.cli.config;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.console.CliException;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.JwtSettings;

/**
 * The TLS, authentication and audit settings, which shards and aggregators share.
 *
 * @param certificate the server certificate; empty disables TLS
 * @param key its private key
 * @param authorities the CA certificates that verify clients and the other servers
 * @param auth how callers are authenticated; without any method, every call is allowed
 * @param peerToken the file with the token for calls to other servers, for a server without a
 *     certificate
 * @param audit the log of denied calls and, on a shard, of administrative changes
 */
public record SecurityConfig(
    Optional<Path> certificate,
    Optional<Path> key,
    Optional<Path> authorities,
    AuthSettings auth,
    Optional<Path> peerToken,
    Optional<Path> audit) {

  /** No TLS, authentication or audit log. */
  public static final SecurityConfig NONE =
      new SecurityConfig(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          AuthSettings.NONE,
          Optional.empty(),
          Optional.empty());

  static final Setting<Optional<Path>> CERTIFICATE = Setting.file("tls.cert");
  static final Setting<Optional<Path>> KEY = Setting.file("tls.key");
  static final Setting<Optional<Path>> AUTHORITIES = Setting.file("tls.ca");
  private static final Setting<Optional<Path>> CALLERS = Setting.file("auth.callers");
  private static final Setting<Optional<Path>> PEER_TOKEN = Setting.file("auth.peer-token");
  private static final Setting<String> JWKS = Setting.text("auth.jwks", "");
  private static final Setting<String> ISSUER = Setting.text("auth.issuer", "");
  private static final Setting<String> AUDIENCE = Setting.text("auth.audience", "");
  private static final Setting<String> SUBJECT = Setting.text("auth.subject-claim", "sub");
  private static final Setting<String> ROLES = Setting.text("auth.roles-claim", "roles");
  private static final Setting<String> PREFIX = Setting.text("auth.roles-prefix", "");

  static final Setting<Optional<Path>> AUDIT = Setting.file("audit.file");

  private static final List<Setting<?>> SETTINGS =
      List.of(
          CERTIFICATE,
          KEY,
          AUTHORITIES,
          CALLERS,
          PEER_TOKEN,
          JWKS,
          ISSUER,
          AUDIENCE,
          SUBJECT,
          ROLES,
          PREFIX);

  /** Whether it has both TLS and authentication. */
  public boolean isSecured() {
    return certificate.isPresent() && !auth.equals(AuthSettings.NONE);
  }

  /** Returns a role's own settings, followed by the security and limit settings. */
  static List<Setting<?>> with(List<Setting<?>> own) {
    List<Setting<?>> all = new ArrayList<>(own);
    all.addAll(SETTINGS);
    all.addAll(LimitsConfig.SETTINGS);
    return List.copyOf(all);
  }

  static SecurityConfig of(Configuration settings, Optional<Path> audit) {
    return new SecurityConfig(
        settings.get(CERTIFICATE),
        settings.get(KEY),
        settings.get(AUTHORITIES),
        new AuthSettings(settings.get(CALLERS).orElse(null), jwtSettings(settings)),
        settings.get(PEER_TOKEN),
        audit);
  }

  private static @Nullable JwtSettings jwtSettings(Configuration settings) {
    String keys = settings.get(JWKS);
    if (keys.isEmpty()) {
      return null;
    }
    if (settings.get(AUDIENCE).isEmpty()) {
      settings.reject(
          AUDIENCE,
          "none",
          "the aud claim of the JWTs that your issuer creates for Tallyring, so that auth.jwks"
              + " does not accept those of other applications");
    }
    URI address;
    try {
      address = URI.create(keys);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(JWKS.key(), keys, "a URL, or the path of a JWKS file");
    }
    return new JwtSettings(
        address,
        settings.get(ISSUER),
        settings.get(AUDIENCE),
        settings.get(SUBJECT),
        settings.get(ROLES),
        settings.get(PREFIX));
  }
}
