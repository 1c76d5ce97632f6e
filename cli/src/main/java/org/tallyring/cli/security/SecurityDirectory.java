package org.tallyring.cli.security;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import org.tallyring.access.CallerFile;
import org.tallyring.access.Grant;
import org.tallyring.access.certificate.CertificateAuthority;
import org.tallyring.console.failure.CliException;
import org.tallyring.proto.credential.CertificateFiles;

/**
 * What a cluster needs to know its callers and itself: an authority, one certificate for all its
 * servers, the callers, a token for whoever runs it and one for what watches it.
 *
 * @param path the folder
 */
public record SecurityDirectory(Path path) {

  /** What servers are called in their certificate, by which they know each other. */
  private static final String SERVER = "tallyring-server";

  private static final String ADMIN = "admin";

  /** Prometheus, for example. */
  private static final String WATCHER = "metrics";

  private static final String FOR_OWNER = "rw-------";

  /** As keys and callers: servers may run as another user of the same group. */
  private static final String FOR_SERVERS = "rw-r-----";

  private static final int PASSWORD_BYTES = 16;

  /** A certificate that ends sooner is replaced. */
  private static final Duration LEFT_AT_LEAST = Duration.ofDays(30);

  /** The one in the data of a standalone cluster. */
  public static SecurityDirectory ofStandalone(Path data) {
    return new SecurityDirectory(data.resolve("security"));
  }

  /** The certificate by which clients know the servers. */
  public Path authority() {
    return path.resolve(CertificateAuthority.CERTIFICATE);
  }

  /** What the servers show. */
  public Path certificate() {
    return path.resolve("server.pem");
  }

  /** The key of that. */
  public Path key() {
    return path.resolve("server.key");
  }

  /** Who may do what. */
  public Path callers() {
    return path.resolve("callers");
  }

  /** With what the shards log in to ZooKeeper. */
  public Path zookeeperLogin() {
    return path.resolve("zookeeper.login");
  }

  /** A token that may do everything. */
  public Path adminToken() {
    return path.resolve("admin.token");
  }

  /** A token that may read everything, metrics among it. */
  public Path metricsToken() {
    return path.resolve("metrics.token");
  }

  /**
   * Makes what is missing, and a new certificate if the present one ends soon or lacks a host.
   *
   * @param hosts the names and addresses of the servers
   * @throws CliException if a file cannot be read or written
   */
  public void complete(List<String> hosts, Instant now) {
    try {
      Files.createDirectories(path);
      if (!isCertificateGood(hosts, now)) {
        renew(hosts, now);
      }
      if (!Files.exists(callers())) {
        CallerFile file = new CallerFile(callers());
        file.addCertificate(SERVER, Grant.parse("roles", "peer"), SERVER);
        writeSecret(
            adminToken(), file.add(ADMIN, Grant.parse("roles", "admin:*"), null), FOR_OWNER);
        writeSecret(
            metricsToken(), file.add(WATCHER, Grant.parse("roles", "read:*"), null), FOR_OWNER);
      }
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed("cannot make what " + path + " should have: " + e.getMessage(), e);
    }
  }

  /**
   * Makes up with what shards log in to ZooKeeper, if nothing is there.
   *
   * @throws IOException if it cannot be written
   */
  public void addZookeeperLogin() throws IOException {
    if (Files.exists(zookeeperLogin())) {
      return;
    }
    byte[] password = new byte[PASSWORD_BYTES];
    new SecureRandom().nextBytes(password);
    writeSecret(zookeeperLogin(), "tallyring:" + HexFormat.of().formatHex(password), FOR_SERVERS);
  }

  /**
   * Makes a new certificate for the servers, which take it by themselves.
   *
   * @throws IOException if it cannot be written
   */
  public void renew(List<String> hosts, Instant now) throws IOException {
    Files.createDirectories(path);
    CertificateAuthority.in(path, now).issue(SERVER, hosts, now, certificate(), key());
  }

  private boolean isCertificateGood(List<String> hosts, Instant now) {
    try {
      X509Certificate shown =
          CertificateFiles.open(certificate(), key(), authority()).own().orElseThrow();
      return shown.getNotAfter().toInstant().minus(LEFT_AT_LEAST).isAfter(now)
          && (isOfOthers() || CertificateAuthority.isFor(hosts, shown));
    } catch (IllegalArgumentException missingOrOver) {
      return false;
    }
  }

  /** Whether somebody brought certificates of his own, and knows for which hosts they are. */
  private boolean isOfOthers() {
    return !Files.exists(path.resolve(CertificateAuthority.KEY));
  }

  private static void writeSecret(Path file, String secret, String permissions) throws IOException {
    Files.deleteIfExists(file);
    Files.createFile(file);
    if (Files.getFileStore(file).supportsFileAttributeView("posix")) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }
    Files.writeString(file, secret + System.lineSeparator());
  }
}
