package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.systemtests.cluster.CertifiedEnsemble;
import org.tallyring.systemtests.process.PreviousRelease;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/**
 * Enables mutual TLS between three ZooKeeper servers of an earlier release, which use TLS only for
 * clients, by the rolling restarts in docs/guides/security.md.
 */
@Tag(Tier.CLUSTERS)
final class EnsembleIT {

  private static final String REQUIRED = "tls.servers=required";
  private static final String NODE = "/written";

  @RegisterExtension static final Processes processes = new Processes();

  private byte written;

  @Test
  void keepsAQuorumWhileTlsIsRolledOutAndThenRejectsAnotherCa() throws Exception {
    Path jar = PreviousRelease.jar(processes);
    CertifiedEnsemble ensemble = new CertifiedEnsemble(processes);
    ensemble.numbers().forEach(number -> ensemble.startEarlier(number, jar));
    ensemble.numbers().forEach(ensemble::awaitReady);
    try (CuratorFramework client =
        CuratorFrameworkFactory.newClient(ensemble.connectString(), new RetryForever(50))) {
      client.start();
      client.create().forPath(NODE, new byte[] {written});
      for (String setting : List.of("tls.servers=optional", REQUIRED)) {
        for (int number : ensemble.numbers()) {
          ensemble.stop(number);
          readAndWrite(client, "without server " + number + ", which gets " + setting);
          if (number == 3 && setting.equals(REQUIRED)) {
            assertRejectsAnotherCa(ensemble);
          }
          ensemble.start(number, setting);
          ensemble.awaitReady(number);
          readAndWrite(client, "with server " + number + ", which has " + setting);
        }
      }
    }
  }

  private void readAndWrite(CuratorFramework client, String when) {
    byte[] next = {(byte) (written + 1)};
    assertThat(await("a read " + when).until(() -> client.getData().forPath(NODE), any -> true))
        .containsExactly(written);
    await("a write " + when).until(() -> client.setData().forPath(NODE, next), any -> true);
    written++;
  }

  private static void assertRejectsAnotherCa(CertifiedEnsemble ensemble) {
    SecurityDirectory other = ensemble.authority("other");
    TallyProcess first = ensemble.running(1);
    int logged = first.stderr().length();
    // This server trusts the others. Its certificate has the right name, but a different CA.
    TallyProcess untrusted =
        ensemble.start(3, REQUIRED, "tls.cert=" + other.certificate(), "tls.key=" + other.key());

    await("server 1 to refuse server 3")
        .failFast("server 3 got in", () -> untrusted.stdout().contains("is ready"))
        .until(() ->
            first.stderr().substring(logged).lines().anyMatch(EnsembleIT::isHandshakeFailure));
    assertThat(untrusted.stdout()).doesNotContain("is ready");

    ensemble.stop(3);
  }

  /** Either side may connect first, and a server stops connecting once it has a quorum. */
  private static boolean isHandshakeFailure(String line) {
    return (line.contains("Cannot open channel to 3") && line.contains("SSLHandshakeException"))
        || line.contains("Exception reading or writing challenge");
  }
}
