package org.tallyring.shardserver.journal.transport;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.conf.AbstractConfiguration;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.discover.RegistrationClient;
import org.apache.bookkeeper.meta.MetadataClientDriver;
import org.apache.bookkeeper.meta.MetadataDrivers;
import org.apache.bookkeeper.meta.exceptions.Code;
import org.apache.bookkeeper.meta.exceptions.MetadataException;
import org.apache.bookkeeper.meta.zk.ZKMetadataClientDriver;
import org.apache.bookkeeper.stats.StatsLogger;
import org.apache.bookkeeper.zookeeper.BoundExponentialBackoffRetryPolicy;
import org.apache.bookkeeper.zookeeper.RetryPolicy;
import org.apache.bookkeeper.zookeeper.ZooKeeperWatcherBase;
import org.apache.zookeeper.FailoverZooKeeperClient;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.tallyring.transport.call.Tasks;

/**
 * BookKeeper's ZooKeeper metadata driver, with a {@link ResilientRegistrationClient} and a {@link
 * FailoverZooKeeperClient}.
 */
public final class ResilientMetadataDriver extends ZKMetadataClientDriver {

  /**
   * The backoff before a ZooKeeper request is retried. BookKeeper's default is the session timeout,
   * which would prolong every outage by as much.
   */
  private static final int RETRY_BACKOFF_MILLIS = 250;

  private static final long REFRESH_MILLIS = 2_000;

  private @Nullable ScheduledExecutorService timer;
  private @Nullable ResilientRegistrationClient registration;
  private @Nullable ScheduledFuture<?> refreshTask;

  /** Installs this driver for all BookKeeper clients that this process creates from now on. */
  public static void install() {
    MetadataDrivers.registerClientDriver(SCHEME, ResilientMetadataDriver.class, true);
  }

  @Override
  public synchronized MetadataClientDriver initialize(
      ClientConfiguration configuration,
      ScheduledExecutorService scheduler,
      StatsLogger stats,
      Optional<Object> context)
      throws MetadataException {
    timer = scheduler;
    super.initialize(configuration, scheduler, stats, Optional.of(connect(configuration)));
    ownZKHandle = true;
    return this;
  }

  /** Opens the session for a client's or a bookie's driver, within the session timeout. */
  public static ZooKeeper connect(AbstractConfiguration<?> configuration) throws MetadataException {
    RetryPolicy retries =
        new BoundExponentialBackoffRetryPolicy(
            RETRY_BACKOFF_MILLIS,
            RETRY_BACKOFF_MILLIS,
            configuration.getZkRetryBackoffMaxRetries());
    String servers = resolveZkServers(configuration);

    try {
      var client =
          new FailoverZooKeeperClient(
              servers, new ZooKeeperWatcherBase(configuration.getZkTimeout(), false), retries);
      // With a supplied client, the driver reads the path from this key instead of the URI.
      configuration.setProperty("zkLedgersRootPath", resolveZkLedgersRootPath(configuration));
      try {
        client.waitForConnection();
        return client;
      } catch (KeeperException | InterruptedException e) {
        client.close();
        throw e;
      }
    } catch (IOException | KeeperException | InterruptedException e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new MetadataException(
          Code.METADATA_SERVICE_ERROR, "cannot connect to ZooKeeper at " + servers, e);
    }
  }

  @Override
  public synchronized RegistrationClient getRegistrationClient() {
    ResilientRegistrationClient client = registration;
    if (client == null) {
      client = new ResilientRegistrationClient(super.getRegistrationClient());
      registration = client;
      if (timer != null) {
        // BookKeeper's scheduler would end the task at its first failure.
        Runnable refresh = client::refresh;
        refreshTask =
            timer.scheduleWithFixedDelay(
                () -> Tasks.run(refresh, logged -> {}),
                REFRESH_MILLIS,
                REFRESH_MILLIS,
                TimeUnit.MILLISECONDS);
      }
    }
    return client;
  }

  @Override
  public synchronized void close() {
    if (refreshTask != null) {
      refreshTask.cancel(false);
    }
    super.close();
  }
}
