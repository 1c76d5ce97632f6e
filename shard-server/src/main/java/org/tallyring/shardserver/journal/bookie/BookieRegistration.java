package org.tallyring.shardserver.journal.bookie;

import java.io.IOException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.ZKRegistrationManager;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Registers a bookie, and waits up to two session timeouts for its previous registration to expire.
 *
 * <p>BookKeeper waits for one, and then shuts the bookie down. A restarted ZooKeeper grants a full
 * timeout, rounded up to a tick, even to a session that its client has abandoned.
 */
final class BookieRegistration extends ZKRegistrationManager {

  BookieRegistration(ServerConfiguration conf, ZooKeeper zooKeeper) {
    super(conf, zooKeeper);
  }

  @Override
  protected boolean checkRegNodeAndWaitExpired(String path) throws IOException {
    try {
      return super.checkRegNodeAndWaitExpired(path);
    } catch (IOException e) {
      if (e.getCause() instanceof KeeperException.NodeExistsException) {
        return super.checkRegNodeAndWaitExpired(path);
      }
      throw e;
    }
  }
}
