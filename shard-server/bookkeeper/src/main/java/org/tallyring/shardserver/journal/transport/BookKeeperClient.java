package org.tallyring.shardserver.journal.transport;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.ReroutedBookKeeper;
import org.apache.bookkeeper.conf.AbstractConfiguration;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.proto.BookieClient;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.tallyring.shardserver.journal.JournalSettings;
import org.tallyring.shardserver.journal.placement.ZonePlacement;

/** Creates BookKeeper clients. */
public final class BookKeeperClient {

  private static final Logger log = LoggerFactory.getLogger(BookKeeperClient.class);

  private static final String LEDGERS_PATH = "/ledgers";

  /** Short, so that a dead machine does not stall the opening of a range for long. */
  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  /** When a read also tries the next replica. It covers a slow bookie that is not suspect yet. */
  private static final int SPECULATIVE_READ_MILLIS = 500;

  /**
   * How long to wait for ZooKeeper, which is often started or restarted together with the shards.
   */
  private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  /**
   * The kernel closes a connection whose packets stay unacknowledged this long. BookKeeper would
   * keep it, and TCP's retransmission backoff would leave it silent for up to 2 minutes after the
   * repair of a cut link. Only Netty's native transport has this option.
   */
  private static final int TCP_USER_TIMEOUT_MILLIS = 6_000;

  private BookKeeperClient() {}

  /**
   * Connects, and blocks until the bookie metadata has been read. Each attempt is limited by the
   * session timeout, so a busy ZooKeeper that has just started may need several.
   */
  public static ReroutedBookKeeper connect(JournalSettings settings) {
    return connect(settings, client -> client);
  }

  /** Like {@link #connect(JournalSettings)}, with a decorator for BookKeeper's bookie client. */
  public static ReroutedBookKeeper connect(
      JournalSettings settings, UnaryOperator<BookieClient> reroute) {
    ResilientMetadataDriver.install();
    long deadline = System.nanoTime() + METADATA_TIMEOUT.toNanos();
    while (true) {
      try {
        ReroutedBookKeeper client = new ReroutedBookKeeper(configuration(settings));
        client.reroute(reroute);
        return client;
      } catch (IOException | BKException e) {
        // The metadata driver reports an interrupt as a failure to connect.
        if (Thread.currentThread().isInterrupted()) {
          throw new IllegalStateException("Interrupted while connecting to ZooKeeper", e);
        }
        if (System.nanoTime() - deadline >= 0) {
          throw new IllegalStateException(
              "The journal cannot reach its metadata in ZooKeeper at " + settings.zooKeeper(), e);
        }
        log.warn("Cannot read the bookie metadata from ZooKeeper yet; retrying: {}", e.toString());
        LockSupport.parkNanos(RETRY_DELAY.toNanos());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("Interrupted while connecting to the bookies", e);
      }
    }
  }

  /** Starts connecting to the writable bookies, which a client otherwise does on first use. */
  public static void openConnections(ReroutedBookKeeper client) {
    ((ZonePlacement) client.placement()).writable().forEach(client::connectTo);
  }

  /**
   * The network threads of a client or bookie. On a small machine, a second one only adds wake-ups.
   */
  public static int ioThreads() {
    return Runtime.getRuntime().availableProcessors() <= 4 ? 1 : 2;
  }

  /** Converts a ZooKeeper connect string into the metadata URI that bookies and clients share. */
  public static String metadataUri(String zooKeeper) {
    int slash = zooKeeper.indexOf('/');
    String hosts = slash < 0 ? zooKeeper : zooKeeper.substring(0, slash);
    String chroot = slash < 0 ? "" : zooKeeper.substring(slash);
    return "zk+hierarchical://" + hosts.replace(',', ';') + chroot + LEDGERS_PATH;
  }

  /** Applies the connection settings that shards and bookies share. */
  public static void configureConnections(AbstractConfiguration<?> configuration) {
    configuration.setProperty("clientTcpUserTimeoutMillis", TCP_USER_TIMEOUT_MILLIS);
    BookieTls.configure(configuration);
  }

  private static ClientConfiguration configuration(JournalSettings settings) {
    ClientConfiguration configuration = new ClientConfiguration();
    configuration.setMetadataServiceUri(metadataUri(settings.zooKeeper()));
    configuration.setZkTimeout((int) settings.zooKeeperSessionTimeout().toMillis());
    // The default limits each ledger to 5,000 operations/s and blocks the caller.
    configuration.setThrottleValue(0);
    configuration.setAddEntryTimeout((int) JournalSettings.APPEND_TIMEOUT.toSeconds());
    configuration.setReadEntryTimeout((int) JournalSettings.APPEND_TIMEOUT.toSeconds());
    configuration.setFirstSpeculativeReadTimeout(SPECULATIVE_READ_MILLIS);
    configuration.setClientConnectTimeoutMillis(CONNECT_TIMEOUT_MILLIS);
    configuration.setNumIOThreads(ioThreads());
    configuration.setNumWorkerThreads(2);
    configuration.setUseV2WireProtocol(false);
    configuration.setEnableParallelRecoveryRead(true);
    configuration.setEnsemblePlacementPolicy(ZonePlacement.class);
    configureConnections(configuration);
    return configuration;
  }
}
