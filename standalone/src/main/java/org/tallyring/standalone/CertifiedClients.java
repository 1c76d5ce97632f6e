package org.tallyring.standalone;

import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.auth.X509AuthenticationProvider;

/**
 * Takes every client that has come through the handshake, which has looked at its certificate.
 * ZooKeeper's own would look again, with key stores that it has to be given besides.
 */
public final class CertifiedClients extends X509AuthenticationProvider {

  /** For ZooKeeper alone, which knows its name. */
  public CertifiedClients() {
    super(null, null);
  }

  @Override
  public KeeperException.Code handleAuthentication(ServerCnxn connection, byte[] data) {
    return KeeperException.Code.OK;
  }
}
