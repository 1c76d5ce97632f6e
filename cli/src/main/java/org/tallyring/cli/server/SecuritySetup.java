package org.tallyring.cli.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.cli.config.SecurityConfig;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.ServerSecurity;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/** Builds a server's TLS, authentication and audit logging from its configuration. */
final class SecuritySetup {

  private static final int PEER_TOKEN_BYTES = 32;

  private static final Logger log = LoggerFactory.getLogger(SecuritySetup.class);

  private SecuritySetup() {}

  /**
   * Loads the configured files.
   *
   * @throws IllegalArgumentException if one is unusable
   */
  static ServerSecurity of(SecurityConfig config) {
    Optional<Path> certificate = config.certificate();
    CertificateFiles certificates =
        certificate.isEmpty()
            ? null
            : CertificateFiles.open(
                certificate.get(), config.key().orElse(null), config.authorities().orElse(null));
    return new ServerSecurity(
        certificates,
        Authenticator.of(config.auth(), InstantSource.system()),
        Credentials.of(certificates, config.peerToken().map(ShownToken::in).orElse(null)),
        config.audit().map(SecuritySetup::auditLog).orElse(null));
  }

  /**
   * Builds the security of a standalone cluster. Its servers authenticate each other with a random
   * token, which is generated at each start and is not stored.
   */
  static ServerSecurity standalone(SecurityDirectory directory, Path audit) {
    byte[] secret = new byte[PEER_TOKEN_BYTES];
    new SecureRandom().nextBytes(secret);
    String token = HexFormat.of().formatHex(secret);
    CertificateFiles certificates =
        CertificateFiles.open(directory.certificate(), directory.key(), directory.authority());
    return new ServerSecurity(
        certificates,
        Authenticator.of(
            new AuthSettings(directory.callers(), null), InstantSource.system(), token),
        Credentials.of(certificates, ShownToken.of(token)),
        auditLog(audit));
  }

  /**
   * Creates a file, and returns a sink that appends lines to it. Lines are rare, so each one opens
   * the file again, and a rotation needs no signal.
   */
  static Consumer<String> auditLog(Path file) {
    append(file, "");
    return line -> append(file, line + System.lineSeparator());
  }

  private static synchronized void append(Path file, String text) {
    try {
      MoreFiles.createParentDirectories(file);
      Files.write(file, text.getBytes(UTF_8), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      log.error(
          "Cannot write the audit log; check audit.file ({}). {}", e.toString(), text.strip());
    }
  }
}
