package org.tallyring.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.tallyring.cli.security.SecurityDirectory;
import org.tallyring.systemtests.cluster.CertifiedEnsemble;
import org.tallyring.systemtests.process.Processes;
import org.tallyring.systemtests.process.TallyProcess;
import org.tallyring.testkit.Tier;

/** Tests mutual TLS between ZooKeeper servers. */
@Tag(Tier.CLUSTERS)
final class EnsembleIT {

  private static final String REQUIRED = "tls.servers=required";

  @RegisterExtension static final Processes processes = new Processes();

  @Test
  void rejectsAServerWithACertificateFromAnotherCa() throws IOException {
    CertifiedEnsemble ensemble = new CertifiedEnsemble(processes);
    SecurityDirectory other = ensemble.authority("other");
    TallyProcess first = ensemble.start(1, REQUIRED);
    ensemble.start(2, REQUIRED);
    // This server trusts the others. Its certificate has the right name, but a different CA.
    TallyProcess untrusted =
        ensemble.start(3, REQUIRED, "tls.cert=" + other.certificate(), "tls.key=" + other.key());

    ensemble.awaitReady(1);
    ensemble.awaitReady(2);
    await("server 1 to refuse server 3")
        .failFast("server 3 got in", () -> untrusted.stdout().contains("is ready"))
        .until(() -> first.stderr().lines().anyMatch(EnsembleIT::isHandshakeFailure));
    assertThat(untrusted.stdout()).doesNotContain("is ready");

    ensemble.stop(3);
    ensemble.start(3, REQUIRED);
    ensemble.awaitReady(3);
  }

  /** Either side may connect first, and a server stops connecting once it has a quorum. */
  private static boolean isHandshakeFailure(String line) {
    return (line.contains("Cannot open channel to 3") && line.contains("SSLHandshakeException"))
        || line.contains("Exception reading or writing challenge");
  }
}
