package org.tallyring.node.zookeeper;

import java.util.Properties;
import org.apache.zookeeper.server.NettyServerCnxnFactory;
import org.apache.zookeeper.server.ServerCnxnFactory;

/** The TLS mode of a ZooKeeper server's client port. */
public enum ZooKeeperPort {
  /** Plaintext only. */
  PLAIN,
  /** Plaintext and TLS, while a cluster migrates from one to the other. */
  EITHER,
  /** Mutual TLS only, with a server's certificate signed by the cluster's CA. */
  ENCRYPTED;

  /**
   * Sets the system properties from which ZooKeeper reads the mode. Its key and trust stores must
   * be configured already.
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

  /** Adds the listen address and port to a ZooKeeper configuration. */
  void configure(Properties properties, String host, int port) {
    String name = this == ENCRYPTED ? "secureClientPort" : "clientPort";
    properties.setProperty(name + "Address", host);
    properties.setProperty(name, Integer.toString(port));
  }
}
