package org.tallyring.standalone;

import java.util.Properties;
import org.apache.zookeeper.server.NettyServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;

/** Whom the port of a ZooKeeper server takes. */
public enum ZooKeeperPort {
  /** Who does not encrypt. */
  PLAIN,
  /** Both, while a cluster changes from one to the other. */
  EITHER,
  /** Who encrypts, and shows a certificate of the cluster's authority. */
  ENCRYPTED;

  /**
   * Tells ZooKeeper, which reads it from properties of the process. With what to encrypt it has to
   * know already.
   */
  void prepare() {
    if (this == PLAIN) {
      return;
    }
    System.setProperty(
        ServerCnxnFactory.ZOOKEEPER_SERVER_CNXN_FACTORY, NettyServerCnxnFactory.class.getName());
    System.setProperty(
        NettyServerCnxnFactory.PORT_UNIFICATION_KEY, Boolean.toString(this == EITHER));
    System.setProperty("zookeeper.authProvider.x509", CertifiedClients.class.getName());
  }

  /** Adds where a server listens to the properties of its configuration file. */
  void describe(Properties properties, String host, int port) {
    String name = this == ENCRYPTED ? "secureClientPort" : "clientPort";
    properties.setProperty(name + "Address", host);
    properties.setProperty(name, Integer.toString(port));
  }
}
