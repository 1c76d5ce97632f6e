package org.tallyring.cli.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.tallyring.cli.console.CliException;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authentication.CallerLine;
import org.tallyring.rpc.authorization.Grant;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.rpc.certificate.ServerCertificates;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.file.DurableFiles;

/**
 * The directory with a cluster's security files: a CA, one certificate for all servers, the callers
 * file, an admin token and a metrics token.
 */
public record SecurityDirectory(Path path) {

  private static final String SERVER = ServerCertificates.NAME;

  private static final String ADMIN = "admin";

  /** The caller that scrapes metrics, such as Prometheus. */
  private static final String METRICS_CALLER = "metrics";

  /** The caller of commands that run in a server's container. */
  private static final String READER = "container-reader";

  private static final String OWNER_ONLY = "rw-------";

  /**
   * Group-readable, like keys and the callers file: servers may run as another user in the group.
   */
  private static final String GROUP_READABLE = "rw-r-----";

  private static final int PASSWORD_BYTES = 16;

  /** Starts every token that {@link CallerFile} generates. */
  private static final String TOKEN_PREFIX = "tallyring_";

  /** A certificate that expires within this time is renewed. */
  private static final Duration RENEWAL_MARGIN = Duration.ofDays(30);

  /** Returns the security directory inside a standalone cluster's data directory. */
  public static SecurityDirectory ofStandalone(Path data) {
    return new SecurityDirectory(data.resolve("security"));
  }

  /** The CA certificate, with which clients verify the servers. */
  public Path authority() {
    return path.resolve(CertificateAuthority.CERTIFICATE);
  }

  /** The certificate that all servers share. */
  public Path certificate() {
    return path.resolve("server.pem");
  }

  /** The private key of the server certificate. */
  public Path key() {
    return path.resolve("server.key");
  }

  /** The file that lists the callers and their roles. */
  public Path callers() {
    return path.resolve("callers");
  }

  /** The shards' ZooKeeper credentials. */
  public Path zookeeperLogin() {
    return path.resolve("zookeeper.login");
  }

  /** A token with the admin role in all namespaces. */
  public Path adminToken() {
    return path.resolve("admin.token");
  }

  /** A token that allows only scraping metrics. */
  public Path metricsToken() {
    return path.resolve("metrics.token");
  }

  /**
   * Creates the missing files, and renews a generated certificate that expires soon or lacks a
   * host. Files that Tallyring did not create are never replaced.
   *
   * @param hosts the names and addresses of the servers
   * @throws CliException if a file cannot be read or written, or the certificate is unusable and
   *     cannot be renewed here
   */
  public void complete(List<String> hosts, Instant now) {
    try {
      if (Files.notExists(path, LinkOption.NOFOLLOW_LINKS)) {
        // A later run would take an incomplete set of files for the operator's, and not add to it.
        Path staged = DurableFiles.temporaryFor(path);
        DurableFiles.createDirectories(staged);
        new SecurityDirectory(staged).complete(hosts, now);
        DurableFiles.replace(staged, path);
        return;
      }
      DurableFiles.createDirectories(path);
      if (!Files.exists(callers())) {
        requireGeneratedToken(adminToken());
        requireGeneratedToken(metricsToken());
      }
      completeCertificate(hosts, now);
      if (!Files.exists(callers())) {
        CallerFile file = new CallerFile(callers());
        file.addCertificate(SERVER, Grant.parse("roles", "peer"), SERVER);
        writeSecret(
            adminToken(), file.add(ADMIN, Grant.parse("roles", "admin:*"), null), OWNER_ONLY);
        writeSecret(
            metricsToken(),
            file.add(METRICS_CALLER, Grant.parse("roles", "metrics:*"), null),
            OWNER_ONLY);
      }
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed("cannot set up " + path + ": " + e.getMessage(), e);
    }
  }

  private void requireGeneratedToken(Path file) throws IOException {
    if (Files.exists(file) && !Files.readString(file).startsWith(TOKEN_PREFIX)) {
      throw new IOException(
          file
              + " was not created by Tallyring and was left unchanged; add the file "
              + callers()
              + ", or move the token away to have a new one generated");
    }
  }

  private void completeCertificate(List<String> hosts, Instant now) throws IOException {
    if (Stream.of(authority(), certificate(), key()).noneMatch(Files::exists)) {
      renew(hosts, now);
      return;
    }
    // Checked first, because ca.key of an external CA need not be readable.
    Optional<CertificateAuthority> issuer =
        CertificateAuthority.isReplaceable(certificate(), key())
            ? CertificateAuthority.find(path)
            : Optional.empty();
    X509Certificate current;
    try {
      current = serverCertificate();
    } catch (IllegalArgumentException unusable) {
      if (issuer.isEmpty()) {
        throw new IOException(
            unusable.getMessage()
                + ". No file was changed, because Tallyring only renews certificates that it"
                + " created and whose ca.key is present. Provide a valid ca.pem, server.pem and"
                + " server.key, or use an empty directory",
            unusable);
      }
      renew(hosts, now);
      return;
    }
    if (issuer.isPresent()) {
      boolean canExtend = issuer.get().expiry().isAfter(current.getNotAfter().toInstant());
      if ((expiresSoon(current, now) && canExtend) || !CertificateAuthority.isFor(hosts, current)) {
        renew(hosts, now);
      }
    }
  }

  /** Whether the server certificate is valid for a host. */
  public boolean certifies(String host) throws IOException {
    return covers(hosts(), host);
  }

  /**
   * Returns the problems that remain after {@link #complete} and that the operator has to fix.
   *
   * @throws IOException if the certificate cannot be read
   */
  public List<String> warnings(List<String> hosts, Instant now) throws IOException {
    List<String> warnings = new ArrayList<>();
    X509Certificate current = serverCertificate();
    if (expiresSoon(current, now)) {
      warnings.add(
          certificate()
              + " expires at "
              + current.getNotAfter().toInstant()
              + " and cannot be renewed here; renew it with its CA, or see \"Replacing the CA\" in docs/guides/security.md");
    }
    List<String> names = hosts();
    List<String> missing = hosts.stream().filter(host -> !covers(names, host)).toList();
    if (!missing.isEmpty()) {
      warnings.add(
          certificate()
              + " is not valid for "
              + String.join(", ", missing)
              + "; get a certificate with these names from its CA");
    }
    return warnings;
  }

  private static boolean covers(List<String> names, String host) {
    return contains(names, host) || contains(names, host.replaceFirst("^[^.]+\\.", "*."));
  }

  private static boolean contains(List<String> names, String host) {
    return names.stream().anyMatch(name -> CertificateAuthority.isSameHost(name, host));
  }

  /**
   * Returns the DNS names and IP addresses in the server certificate; none if it is missing.
   *
   * @throws IOException if it cannot be read
   */
  public List<String> hosts() throws IOException {
    return CertificateAuthority.hostsOf(certificate());
  }

  /**
   * Generates the shards' ZooKeeper credentials, unless the file exists.
   *
   * @throws IOException if it cannot be written
   */
  public void addZookeeperLogin() throws IOException {
    if (Files.exists(zookeeperLogin())) {
      return;
    }
    byte[] password = new byte[PASSWORD_BYTES];
    new SecureRandom().nextBytes(password);
    writeSecret(
        zookeeperLogin(), "tallyring:" + HexFormat.of().formatHex(password), GROUP_READABLE);
  }

  /**
   * Generates a token with the read role in all namespaces, for commands in a server's container.
   * Does nothing if the file or its caller exists, or if the callers file lacks the generated
   * caller for metrics, which shows that the operator has written it.
   *
   * @throws IOException if it cannot be written
   */
  public void addReadToken() throws IOException {
    Path token = path.resolve("read.token");
    CallerFile file = new CallerFile(callers());
    try {
      List<String> names = file.read().stream().map(CallerLine::name).toList();
      if (names.contains(METRICS_CALLER) && !names.contains(READER) && !Files.exists(token)) {
        writeSecret(token, file.add(READER, Grant.parse("roles", "read:*"), null), OWNER_ONLY);
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Issues a new server certificate for the hosts of the current one and for {@code hosts}.
   *
   * @throws IOException if it cannot be written, or Tallyring did not create the current files
   */
  public void renew(List<String> hosts, Instant now) throws IOException {
    renew(hosts, List.of(), now);
  }

  /**
   * As {@link #renew(List, Instant)}, without the hosts in {@code removed}.
   *
   * @throws IOException if it cannot be written, or Tallyring did not create the current files
   */
  public void renew(List<String> hosts, List<String> removed, Instant now) throws IOException {
    // Before a CA is created, so that a rejected command changes nothing.
    CertificateAuthority.requireReplaceable(certificate(), key());
    List<String> current = hosts();
    for (String host : removed) {
      if (!contains(current, host) || contains(hosts, host)) {
        throw CliException.usage(
            "--remove-hosts", host, "a host that is in the certificate and not in --hosts");
      }
    }
    List<String> all =
        Stream.concat(current.stream().filter(host -> !contains(removed, host)), hosts.stream())
            .toList();
    DurableFiles.createDirectories(path);
    CertificateAuthority.in(path, now).issue(SERVER, all, now, certificate(), key());
  }

  private X509Certificate serverCertificate() {
    return CertificateFiles.open(certificate(), key(), authority()).own().orElseThrow();
  }

  private static boolean expiresSoon(X509Certificate certificate, Instant now) {
    return !certificate.getNotAfter().toInstant().minus(RENEWAL_MARGIN).isAfter(now);
  }

  private static void writeSecret(Path file, String secret, String permissions) throws IOException {
    DurableFiles.write(
        file, (secret + System.lineSeparator()).getBytes(StandardCharsets.UTF_8), permissions);
  }
}
