package org.tallyring.cli.server;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.tallyring.cli.config.StorageTls;
import org.tallyring.proto.credential.CertificateFiles;
import org.tallyring.proto.credential.Credentials;
import org.tallyring.shardserver.coordination.ZooKeeperTls;
import org.tallyring.shardserver.journal.transport.BookieTls;
import org.tallyring.standalone.ZooKeeperPort;

/**
 * Has ZooKeeper and BookKeeper encrypt in this process. Both are told for the process as a whole,
 * before anything of theirs begins.
 */
final class StorageTlsSetup {

  private StorageTlsSetup() {}

  /**
   * For a ZooKeeper server.
   *
   * @return whom its port takes
   * @throws IllegalArgumentException if a file cannot be used
   */
  static ZooKeeperPort ofZooKeeper(@Nullable StorageTls tls) {
    if (tls == null) {
      return ZooKeeperPort.PLAIN;
    }
    ZooKeeperTls.use(followed(tls));
    return tls.plainToo() ? ZooKeeperPort.EITHER : ZooKeeperPort.ENCRYPTED;
  }

  /**
   * For a bookie or a shard, which are clients of ZooKeeper and of bookies.
   *
   * @throws IllegalArgumentException if a file cannot be used
   */
  static void ofClients(@Nullable StorageTls tls) {
    if (tls != null) {
      ZooKeeperTls.useInClients(followed(tls));
      BookieTls.use(tls.certificate(), tls.key(), tls.authorities(), tls.plainToo());
    }
  }

  /** New files are used without a restart, as those of the other ports are. */
  private static CertificateFiles followed(StorageTls tls) {
    CertificateFiles files = CertificateFiles.open(tls.certificate(), tls.key(), tls.authorities());
    ScheduledExecutorService timer =
        Executors.newSingleThreadScheduledExecutor(
            task -> {
              Thread thread = new Thread(task, "storage-certificates");
              thread.setDaemon(true);
              return thread;
            });
    long seconds = Credentials.READ_EVERY.toSeconds();
    var unused = timer.scheduleWithFixedDelay(files::readAgain, seconds, seconds, TimeUnit.SECONDS);
    return files;
  }
}
