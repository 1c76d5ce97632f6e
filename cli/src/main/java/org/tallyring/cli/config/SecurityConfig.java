package org.tallyring.cli.config;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.tallyring.access.AuthSettings;
import org.tallyring.access.JwtSettings;
import org.tallyring.console.failure.CliException;

/**
 * Whom a server lets in, and how it shows who it is; the same for shards and aggregators.
 *
 * @param certificate what it shows; nothing is encrypted without
 * @param key its key
 * @param authorities whose certificates it accepts, of callers and of the other servers
 * @param gate by what callers are known; everybody may do everything without
 * @param peerToken the file with what it shows the other servers where it has no certificate
 * @param audit the file that gets a line for each call that changes more than counts
 */
public record SecurityConfig(
    Optional<Path> certificate,
    Optional<Path> key,
    Optional<Path> authorities,
    AuthSettings gate,
    Optional<Path> peerToken,
    Optional<Path> audit) {

  /** Everybody may do everything. */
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

  /** Of shards only: it is they who change something. */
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

  /** A role's own settings, these, and its limits. */
  static List<Setting<?>> with(List<Setting<?>> own) {
    List<Setting<?>> all = new ArrayList<>(own);
    all.addAll(SETTINGS);
    all.addAll(LimitsConfig.SETTINGS);
    return List.copyOf(all);
  }

  /**
   * What is given.
   *
   * @param audit where changes are written down
   */
  static SecurityConfig of(Configuration given, Optional<Path> audit) {
    return new SecurityConfig(
        given.get(CERTIFICATE),
        given.get(KEY),
        given.get(AUTHORITIES),
        new AuthSettings(given.get(CALLERS).orElse(null), signed(given)),
        given.get(PEER_TOKEN),
        audit);
  }

  private static @Nullable JwtSettings signed(Configuration given) {
    String keys = given.get(JWKS);
    if (keys.isEmpty()) {
      return null;
    }
    URI address;
    try {
      address = URI.create(keys);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(JWKS.key(), keys, "a URL, or the path of a JWKS file");
    }
    return new JwtSettings(
        address,
        given.get(ISSUER),
        given.get(AUDIENCE),
        given.get(SUBJECT),
        given.get(ROLES),
        given.get(PREFIX));
  }
}
