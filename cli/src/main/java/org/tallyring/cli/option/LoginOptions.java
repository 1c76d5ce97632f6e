package org.tallyring.cli.option;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.tallyring.connection.HostPort;
import org.tallyring.connection.Login;
import picocli.CommandLine.Option;

/** The TLS and authentication options of client commands. */
public final class LoginOptions {

  /** The option names, for commands that reject them in some modes. */
  public static final List<String> NAMES = List.of("--ca", "--token-file", "--cert", "--cert-key");

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      defaultValue = "${env:TALLY_CA:-}",
      description =
          "Use TLS and verify the server against this CA certificate (PEM)."
              + " Default: TALLY_CA.")
  private String authorities = "";

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      defaultValue = "${env:TALLY_TOKEN_FILE:-}",
      description =
          "Read the bearer token from this file. Default: TALLY_TOKEN_FILE, else the token"
              + " in TALLY_TOKEN.")
  private String tokenFile = "";

  @Option(
      names = "--cert",
      paramLabel = "FILE",
      defaultValue = "${env:TALLY_CERT:-}",
      description = "The client certificate for mutual TLS (PEM). Default: TALLY_CERT.")
  private String certificate = "";

  @Option(
      names = "--cert-key",
      paramLabel = "FILE",
      defaultValue = "${env:TALLY_CERT_KEY:-}",
      description = "The private key of the client certificate (PEM). Default: TALLY_CERT_KEY.")
  private String key = "";

  /**
   * Builds the login from these options and TALLY_TOKEN.
   *
   * @param server the address as it was given, whose scheme may require TLS
   */
  public Login login(String server) {
    return new Login(
        HostPort.isEncrypted(server) || !authorities.isEmpty() || !certificate.isEmpty(),
        file(authorities),
        file(certificate),
        file(key),
        file(tokenFile),
        System.getenv("TALLY_TOKEN"));
  }

  private static @Nullable Path file(String text) {
    return text.isEmpty() ? null : Path.of(text);
  }
}
