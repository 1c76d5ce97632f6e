package org.tallyring.standalone;

import java.util.Locale;
import java.util.Properties;

/**
 * Whether the servers of a ZooKeeper ensemble encrypt what they say to each other. A running one
 * gets from the first to the last server by server: each understands the one before and after it.
 */
public enum QuorumTls {
  /** They do not. Those that have certificates understand who does. */
  PLAIN,
  /** They do, and understand who does not. */
  OPTIONAL,
  /** They do, and take nobody else. */
  REQUIRED;

  /**
   * Adds it to the properties of a server's configuration file.
   *
   * @param certified whether the server has a certificate
   */
  void describe(Properties properties, boolean certified) {
    properties.setProperty("sslQuorum", Boolean.toString(this != PLAIN));
    properties.setProperty("portUnification", Boolean.toString(certified && this != REQUIRED));
    if (certified) {
      // To close an encrypted connection takes long if nobody answers, and would hold up the pings
      // to the others, or the next election: see sslQuorum in ZooKeeper's guide for administrators.
      properties.setProperty("leader.closeSocketAsync", "true");
      properties.setProperty("learner.closeSocketAsync", "true");
    }
  }

  /** As the configuration has it. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
