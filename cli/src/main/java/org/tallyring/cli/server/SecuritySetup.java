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

/** Makes of a configuration what a server goes by. */
final class SecuritySetup {

  private static final int PEER_TOKEN_BYTES = 32;

  private static final String AUDIT_LOGGER = "tallyring.audit";

  private SecuritySetup() {}

  /**
   * Reads all files that it names.
   *
   * @throws IllegalArgumentException if one cannot be used
   */
  static ServerSecurity of(SecurityConfig config) {
    Optional<Path> certificate = config.certificate();
    CertificateFiles shown =
        certificate.isEmpty()
            ? null
            : CertificateFiles.open(
                certificate.get(), config.key().orElse(null), config.authorities().orElse(null));
    return new ServerSecurity(
        shown,
        Authenticator.of(config.gate(), InstantSource.system()),
        Credentials.of(shown, config.peerToken().map(ShownToken::in).orElse(null)),
        config.audit().map(SecuritySetup::auditIn).orElse(null));
  }

  /**
   * For servers in one process. What they show each other is made up anew each time, and nobody
   * else knows it.
   */
  static ServerSecurity standalone(SecurityDirectory directory, Path audit) {
    byte[] secret = new byte[PEER_TOKEN_BYTES];
    new SecureRandom().nextBytes(secret);
    String token = HexFormat.of().formatHex(secret);
    CertificateFiles shown =
        CertificateFiles.open(directory.certificate(), directory.key(), directory.authority());
    return new ServerSecurity(
        shown,
        Authenticator.of(
            new AuthSettings(directory.callers(), null), InstantSource.system(), token),
        Credentials.of(shown, ShownToken.of(token)),
        auditIn(audit));
  }

  /**
   * Appends lines to a file, which may be moved away by who rotates logs if it is copied and cut.
   */
  static Consumer<String> auditIn(Path file) {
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
