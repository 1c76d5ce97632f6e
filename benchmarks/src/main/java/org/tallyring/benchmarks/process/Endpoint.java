package org.tallyring.benchmarks.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.tallyring.client.TallyringClient;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;
import org.tallyring.transport.credential.ShownToken;

/**
 * A server that a load calls as its administrator.
 *
 * @param address {@code host:port}
 * @param security the directory with the CA and the tokens; empty without TLS
 */
public record Endpoint(String address, Optional<Path> security) {

  /** For connections without the client library. */
  public Credentials credentials() {
    return security
        .map(files ->
            Credentials.of(
                CertificateFiles.open(null, null, authority(files)), ShownToken.in(token(files))))
        .orElse(Credentials.NONE);
  }

  public TallyringClient.Builder client() {
    return secure(TallyringClient.builder().servers(address));
  }

  private TallyringClient.Builder secure(TallyringClient.Builder client) {
    return security
        .map(files -> client.tls(authority(files)).tokenFile(token(files)))
        .orElse(client);
  }

  /** The URL of a REST path. */
  public String url(String path) {
    return (security.isPresent() ? "https://" : "http://") + address + path;
  }

  /** The bearer token of REST requests. */
  public Optional<String> token() throws IOException {
    return security.isEmpty()
        ? Optional.empty()
        : Optional.of(Files.readString(token(security.get())).strip());
  }

  private static Path token(Path security) {
    return security.resolve("admin.token");
  }

  private static Path authority(Path security) {
    return security.resolve("ca.pem");
  }
}
