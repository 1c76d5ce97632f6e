package org.tallyring.systemtests;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.tallyring.testkit.Waits.TIMEOUT;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.systemtests.process.Ports;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;
import org.tallyring.transport.credential.CertificateFiles;

/** ZooKeeper's client port tells a server's certificate from a caller's of the same CA. */
@Tag(Tier.INTEGRATIONS)
final class ZooKeeperCertificatesIT {

  private static final String SERVER = "tallyring-server";
  private static final String CALLER = "billing";

  @RegisterExtension static final Processes processes = new Processes();

  private final int port = Ports.base(0);

  @Test
  void onlyAServersCertificateStartsOrOpensZooKeeper() throws IOException {
    for (String name : List.of(SERVER, CALLER)) {
      CertificateAuthority.in(processes.directory(), Instant.now())
          .issue(
              name, List.of("127.0.0.1"), Instant.now(), file(name + ".pem"), file(name + ".key"));
    }

    start(SERVER).awaitOutput("zookeeper is ready", TIMEOUT);

    assertThat(statusAs(SERVER)).startsWith("Zookeeper version");
    assertThatThrownBy(() -> statusAs(CALLER)).isInstanceOf(IOException.class);

    TallyProcess misnamed = start(CALLER);
    assertThat(misnamed.awaitExit(TIMEOUT)).isEqualTo(1);
    assertThat(misnamed.stderr()).contains("expected: a certificate with tallyring-server");
  }

  private static Path file(String name) {
    return processes.directory().resolve(name);
  }

  private TallyProcess start(String name) {
    return processes.start(
        name,
        List.of("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"),
        List.of(
            "zookeeper",
            "--set=zookeeper.port=" + port,
            "--set=zookeeper.data-dir=" + file(name),
            "--set=tls.cert=" + file(name + ".pem"),
            "--set=tls.key=" + file(name + ".key"),
            "--set=tls.ca=" + file("ca.pem")));
  }

  private String statusAs(String name) throws IOException {
    CertificateFiles files =
        CertificateFiles.open(file(name + ".pem"), file(name + ".key"), file("ca.pem"));
    try (Socket socket = files.context().getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.getOutputStream().write("srvr".getBytes(US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
  }
}
