package org.tallyring.shardserver.journal.bookie;

import java.util.Optional;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.discover.ZKRegistrationManager;
import org.apache.bookkeeper.meta.exceptions.MetadataException;
import org.apache.bookkeeper.meta.zk.ZKMetadataBookieDriver;
import org.apache.bookkeeper.stats.NullStatsLogger;
import org.tallyring.shardserver.journal.transport.ResilientMetadataDriver;

/**
 * Gives a bookie the same ZooKeeper client as a shard. BookKeeper's own leaks a session per timeout
 * during an outage.
 */
final class BookieMetadataDriver extends ZKMetadataBookieDriver {

  BookieMetadataDriver(ServerConfiguration configuration) throws MetadataException {
    statsLogger = NullStatsLogger.INSTANCE;
    initialize(
        configuration,
        statsLogger,
        null,
        Optional.of(ResilientMetadataDriver.connect(configuration)));
    ownZKHandle = true;
  }

  @Override
  public synchronized RegistrationManager createRegistrationManager() {
    return new ZKRegistrationManager((ServerConfiguration) conf, zk);
  }
}
