package org.tallyring.shardserver.journal.bookie;

import java.io.IOException;
import org.apache.bookkeeper.bookie.BookieException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.BookieServiceInfo;
import org.apache.bookkeeper.discover.ZKRegistrationManager;
import org.apache.bookkeeper.net.BookieId;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Registers a bookie under its advertised host, and waits up to two session timeouts for its
 * previous registration to expire.
 *
 * <p>BookKeeper waits for one, and then shuts the bookie down. A restarted ZooKeeper grants a full
 * timeout, rounded up to a tick, even to a session that its client has abandoned.
 */
final class BookieRegistration extends ZKRegistrationManager {

  private final String host;

  BookieRegistration(ServerConfiguration conf, ZooKeeper zooKeeper, String host) {
    super(conf, zooKeeper);
    this.host = host;
  }

  @Override
  public void registerBookie(BookieId id, boolean readOnly, BookieServiceInfo info)
      throws BookieException {
    info.getEndpoints().forEach(endpoint -> endpoint.setHost(host));
    super.registerBookie(id, readOnly, info);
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
