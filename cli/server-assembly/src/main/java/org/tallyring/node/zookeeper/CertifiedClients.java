package org.tallyring.node.zookeeper;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.auth.X509AuthenticationProvider;

/**
 * A ZooKeeper authentication provider that accepts every client, because the TLS handshake has
 * already verified its certificate. The default provider would verify it again, and needs its own
 * key stores for that.
 */
public final class CertifiedClients extends X509AuthenticationProvider {

  /** Called by ZooKeeper through reflection. */
  public CertifiedClients() {
    super(null, null);
  }

  @Override
  public KeeperException.Code handleAuthentication(ServerCnxn connection, byte[] data) {
    return KeeperException.Code.OK;
  }
}
