package org.tallyring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.tallyring.cli.console.ExitCode;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.rpc.authentication.AuthSettings;
import org.tallyring.rpc.authentication.Authenticator;
import org.tallyring.rpc.authentication.CallerFile;
import org.tallyring.rpc.authorization.Grant;

final class InitSecurityTest {

  @TempDir Path directory;

  private final Shell shell = new Shell();

  private Map<String, String> initSecurity(String hosts) throws IOException {
    Shell.Outcome outcome = shell.run("init", "security", directory.toString(), "--hosts", hosts);
    assertThat(outcome.exitCode()).as(outcome.err()).isEqualTo(ExitCode.DONE);
    return files();
  }

  private Map<String, String> files() throws IOException {
    Map<String, String> files = new HashMap<>();
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file : all.toList()) {
        files.put(file.getFileName().toString(), Files.readString(file));
      }
    }
    return files;
  }

  @Test
  void rerunReplacesOnlyACertificateThatLacksAHost() throws IOException {
    Map<String, String> first = initSecurity("shard-1,*.shard.svc,::1");
    assertThat(first)
        .containsOnlyKeys(
            "ca.pem",
            "ca.key",
            "server.pem",
            "server.key",
            "callers",
            "admin.token",
            "metrics.token",
            "read.token",
            "zookeeper.login");

    assertThat(initSecurity("*.shard.svc,::1")).isEqualTo(first);

    Map<String, String> more = initSecurity("shard-1,shard-2");
    assertThat(more.get("server.pem")).isNotEqualTo(first.get("server.pem"));
    List.of("server.pem", "server.key").forEach(more::remove);
    assertThat(first).containsAllEntriesOf(more);
  }

  @Test
  void eachTokenHasOnlyItsRole() throws IOException {
    initSecurity("shard-1");

    assertThat(rolesOf("metrics.token")).isEqualTo("metrics:*");
    assertThat(rolesOf("read.token")).isEqualTo("read:*");
  }

  @Test
  void aRerunWritesNoRoleThatThePreviousReleaseRejects() throws IOException {
    new SecurityDirectory(directory).complete(List.of("shard-1"), Instant.now());
    Path callers = directory.resolve("callers");
    String earlier = Files.readString(callers).replace("metrics:*", "read:*");
    Files.writeString(callers, earlier);

    assertThat(initSecurity("shard-1").get("callers"))
        .startsWith(earlier)
        .doesNotContain("metrics:*");
    assertThat(rolesOf("read.token")).isEqualTo("read:*");
  }

  @Test
  void aRerunDoesNotBringBackARevokedReadToken() throws IOException {
    initSecurity("shard-1");
    new CallerFile(directory.resolve("callers")).remove("container-reader");
    Map<String, String> revoked = files();

    assertThat(initSecurity("shard-1")).isEqualTo(revoked);
  }

  private String rolesOf(String tokenFile) throws IOException {
    AuthSettings settings = new AuthSettings(directory.resolve("callers"), null);
    String header = "Bearer " + Files.readString(directory.resolve(tokenFile));
    return Grant.text(
        Authenticator.of(settings, InstantSource.system()).identify(header, null).grants());
  }

  @Test
  void anExternalCertificateThatExpiresSoonIsReportedAndNotReplaced() throws Exception {
    Map<String, String> external = writeExternalFiles(Duration.ofDays(10));

    Shell.Outcome outcome = init("security", "--hosts", "shard-1");

    assertThat(files())
        .containsAllEntriesOf(external)
        .containsKey("callers")
        .doesNotContainKey("ca.key");
    assertThat(outcome.exitCode()).isEqualTo(ExitCode.DONE);
    assertThat(outcome.err()).contains("server.pem expires at", "is not valid for shard-1");
    assertThat(outcome.out()).doesNotContain("is set up\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ca.pem", "server.pem", "server.key", "ca.pem,server.pem,server.key"})
  void unusableExternalFilesAreLeftUnchanged(String present) throws Exception {
    for (String name : writeExternalFiles(Duration.ofDays(-1)).keySet()) {
      if (!present.contains(name)) {
        Files.delete(directory.resolve(name));
      }
    }
    Map<String, String> before = files();

    for (String command : List.of("security", "certificate")) {
      assertThat(init(command, "--hosts", "shard-1").exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(files()).isEqualTo(before);
    }
  }

  @Test
  void anExternalCertificateNextToAGeneratedCaKeyIsNotReplaced() throws Exception {
    initSecurity("shard-1");
    Map<String, String> external = writeExternalFiles(Duration.ofDays(10));

    assertThat(initSecurity("shard-2")).containsAllEntriesOf(external);
  }

  @Test
  void aGeneratedCaIsNotReplacedWhileItsKeyIsStoredElsewhere() throws IOException {
    new SecurityDirectory(directory).renew(List.of("a"), Instant.now().minus(Duration.ofDays(810)));
    Files.delete(directory.resolve("ca.key"));
    Map<String, String> before = files();

    assertThat(initSecurity("a")).containsAllEntriesOf(before);
  }

  @Test
  void anExternalTokenIsNotReplaced() throws IOException {
    Files.writeString(directory.resolve("admin.token"), "own");

    assertThat(init("security", "--hosts", "a").err())
        .contains("admin.token was not created by Tallyring");
    assertThat(files()).isEqualTo(Map.of("admin.token", "own"));
  }

  @Test
  void renewalRemovesHostsOnlyOnRequest() throws IOException {
    initSecurity("a,::1");
    initSecurity("b");

    assertThat(init("certificate", "--hosts", "c,::1").out())
        .contains("hosts: localhost, 127.0.0.1, a, 0:0:0:0:0:0:0:1, b, c" + System.lineSeparator());
    assertThat(init("certificate", "--hosts", "c", "--remove-hosts", "a,::1").out())
        .contains("hosts: localhost, 127.0.0.1, b, c" + System.lineSeparator());
    assertThat(init("certificate", "--hosts", "c", "--remove-hosts", "a").err())
        .contains("--remove-hosts: a (expected: a host that is in the certificate");
  }

  private Shell.Outcome init(String command, String... options) {
    return new Shell()
        .run(
            Stream.concat(Stream.of("init", command, directory.toString()), Stream.of(options))
                .toArray(String[]::new));
  }

  /** Writes a self-signed certificate with a SEC1 key, as another tool would. */
  private Map<String, String> writeExternalFiles(Duration remainingValidity) throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    X500Principal name = new X500Principal("CN=tallyring-server");
    Instant end = Instant.now().plus(remainingValidity);
    X509CertificateHolder certificate =
        new JcaX509v3CertificateBuilder(
                name,
                BigInteger.ONE,
                Date.from(end.minus(Duration.ofDays(90))),
                Date.from(end),
                name,
                pair.getPublic())
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate()));
    Map<String, String> written = new HashMap<>();
    for (String file : List.of("ca.pem", "server.pem", "server.key")) {
      try (JcaPEMWriter out = new JcaPEMWriter(Files.newBufferedWriter(directory.resolve(file)))) {
        out.writeObject(file.endsWith(".key") ? pair.getPrivate() : certificate);
      }
      written.put(file, Files.readString(directory.resolve(file)));
    }
    return written;
  }
}
