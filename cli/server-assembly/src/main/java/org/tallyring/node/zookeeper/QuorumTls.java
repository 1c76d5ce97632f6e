package org.tallyring.node.zookeeper;

import java.util.Locale;
import java.util.Properties;

/**
 * The TLS mode between the servers of a ZooKeeper ensemble. Adjacent modes are compatible, so a
 * running ensemble can move through them with rolling restarts.
 */
public enum QuorumTls {
  /** Connects in plaintext. A server that has a certificate also accepts TLS. */
  PLAIN,
  /** Connects with TLS, and also accepts plaintext. */
  OPTIONAL,
  /** Connects with TLS, and accepts only TLS. */
  REQUIRED;

  /** Adds this mode to a ZooKeeper configuration. */
  void configure(Properties properties, boolean hasCertificate) {
    properties.setProperty("sslQuorum", Boolean.toString(this != PLAIN));
    properties.setProperty("portUnification", Boolean.toString(hasCertificate && this != REQUIRED));
    if (hasCertificate) {
      // Closing a TLS socket to an unresponsive peer blocks, which would delay pings to the others
      // or the next election. See sslQuorum in the ZooKeeper Administrator's Guide.
      properties.setProperty("leader.closeSocketAsync", "true");
      properties.setProperty("learner.closeSocketAsync", "true");
    }
  }

  /** Returns the name used in configuration files. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
