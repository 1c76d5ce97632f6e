package org.tallyring.shardserver.journal.transport;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.common.component.LifecycleComponent;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tallyring.rpc.certificate.CertificateAuthority;
import org.tallyring.rpc.certificate.ServerCertificates;
import org.tallyring.shardserver.journal.LocalBookies;
import org.tallyring.testkit.Tier;

/** Starts a plain BookKeeper server, because {@link BookieTls#use} would affect other tests. */
@Tag(Tier.EXTENDED)
@SuppressWarnings("try") // BookKeeper declares InterruptedException on close.
final class TlsOnlyAuthProviderTest {
  @Test
  void aBookieAcceptsOnlyServersWithTls(@TempDir Path directory) throws Exception {
    Path certificate = directory.resolve("server.pem");
    Path key = directory.resolve("server.key");
    CertificateAuthority.in(directory, Instant.now())
        .issue(ServerCertificates.NAME, List.of("127.0.0.1"), Instant.now(), certificate, key);
    Path callerCertificate = directory.resolve("billing.pem");
    Path callerKey = directory.resolve("billing.key");
    CertificateAuthority.in(directory, Instant.now())
        .issue("billing", List.of("127.0.0.1"), Instant.now(), callerCertificate, callerKey);
    Map<String, Object> caller =
        BookieTls.settings(
            callerCertificate, callerKey, directory.resolve("ca.pem"), /* allowPlaintext= */ false);
    Map<String, Object> tls =
        BookieTls.settings(
            certificate, key, directory.resolve("ca.pem"), /* allowPlaintext= */ false);
    try (LocalBookies cluster = new LocalBookies(directory)) {
      // The first bookie creates the cluster's metadata.
      cluster.startBookie("first").close();
      String metadata = BookKeeperClient.metadataUri(cluster.settings().zooKeeper());
      ServerConfiguration conf = new ServerConfiguration();
      conf.setMetadataServiceUri(metadata);
      conf.setBookieId("secured");
      conf.setJournalDirName(directory.resolve("journal").toString());
      conf.setJournalRemovePagesFromCache(false);
      conf.setLedgerDirNames(new String[] {directory.resolve("ledgers").toString()});
      conf.setDiskUsageThreshold(Math.nextDown(1f));
      conf.setAllowLoopback(true);
      conf.setListeningInterface("lo");
      conf.setAdvertisedAddress("127.0.0.1");
      conf.setAllowEphemeralPorts(true);
      conf.setBookiePort(0);
      tls.forEach(conf::setProperty);
      try (LifecycleComponent bookie =
          EmbeddedServer.builder(new BookieConfiguration(conf))
              .build()
              .getLifecycleComponentStack()) {
        bookie.start();

        append(metadata, tls);
        assertThatThrownBy(() -> append(metadata, Map.of())).isInstanceOf(BKException.class);
        assertThatThrownBy(() -> append(metadata, caller)).isInstanceOf(BKException.class);
      }
    }
  }

  private static void append(String metadata, Map<String, Object> settings) throws Exception {
    ClientConfiguration conf = new ClientConfiguration();
    conf.setMetadataServiceUri(metadata);
    settings.forEach(conf::setProperty);
    try (BookKeeper client = new BookKeeper(conf)) {
      client.createLedger(1, 1, 1, DigestType.CRC32C, new byte[0]).addEntry(new byte[1]);
    }
  }
}
