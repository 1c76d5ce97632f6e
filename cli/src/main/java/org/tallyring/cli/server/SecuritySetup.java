package org.tallyring.cli.server;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;
import org.tallyring.access.AuthSettings;
import org.tallyring.access.Authenticator;
import org.tallyring.access.ServerSecurity;
import org.tallyring.cli.config.SecurityConfig;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.proto.credential.ShownToken;

/** Builds a server's TLS, authentication and audit logging from its configuration. */
final class SecuritySetup {

  private static final int PEER_TOKEN_BYTES = 32;

  private static final String AUDIT_LOGGER = "tallyring.audit";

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

  /** Returns a sink that appends lines to a file. The file must be rotated with copytruncate. */
  static Consumer<String> auditLog(Path file) {
    Logger logger = (Logger) LoggerFactory.getLogger(AUDIT_LOGGER);
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(logger.getLoggerContext());
    encoder.setPattern("%msg%n");
    encoder.start();
    FileAppender<ILoggingEvent> appender = new FileAppender<>();
    appender.setContext(logger.getLoggerContext());
    appender.setFile(file.toString());
    appender.setEncoder(encoder);
    appender.start();
    logger.setAdditive(false);
    logger.addAppender(appender);
    return logger::info;
  }
}
