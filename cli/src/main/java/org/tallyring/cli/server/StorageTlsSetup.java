package org.tallyring.cli.server;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.StorageTls;
import org.tallyring.node.zookeeper.ZooKeeperPort;
import org.tallyring.rpc.certificate.ServerCertificates;
import org.tallyring.shardserver.coordination.curator.ZooKeeperTls;
import org.tallyring.shardserver.journal.transport.BookieTls;
import org.tallyring.shardserver.loop.LoggingScheduler;
import org.tallyring.transport.credential.CertificateFiles;
import org.tallyring.transport.credential.Credentials;

/**
 * Enables TLS for ZooKeeper and BookKeeper. The settings are process-wide, and must be applied
 * before any of their servers or clients start.
 */
final class StorageTlsSetup {

  private StorageTlsSetup() {}

  /**
   * Configures a ZooKeeper server.
   *
   * @return which connections its client port accepts
   * @throws IllegalArgumentException if a file is unusable
   */
  static ZooKeeperPort ofZooKeeper(@Nullable StorageTls tls) {
    if (tls == null) {
      return ZooKeeperPort.PLAIN;
    }
    ZooKeeperTls.use(reloading(tls));
    return tls.allowsPlaintext() ? ZooKeeperPort.EITHER : ZooKeeperPort.ENCRYPTED;
  }

  /**
   * Configures a bookie or a shard. Both are clients of ZooKeeper and of bookies.
   *
   * @throws IllegalArgumentException if a file is unusable
   */
  static void ofClients(@Nullable StorageTls tls) {
    if (tls != null) {
      ZooKeeperTls.useInClients(reloading(tls));
      BookieTls.use(tls.certificate(), tls.key(), tls.authorities(), tls.allowsPlaintext());
    }
  }

  /** Opens the files and reloads them periodically, so that a renewal needs no restart. */
  private static CertificateFiles reloading(StorageTls tls) {
    CertificateFiles files =
        ServerCertificates.open(tls.certificate(), tls.key(), tls.authorities());
    ScheduledExecutorService timer = LoggingScheduler.daemon("storage-certificates");
    long seconds = Credentials.READ_EVERY.toSeconds();
    var _ = timer.scheduleWithFixedDelay(files::reload, seconds, seconds, TimeUnit.SECONDS);
    return files;
  }
}
