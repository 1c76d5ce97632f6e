package org.tallyring.test;

/**
 * Controls the dedicated cluster of a test class, for testing how an application handles an outage.
 */
public interface TallyringCluster {

  /** Stops the cluster and closes its port. Its counts are retained for a restart. */
  void stop();

  /** Restarts the cluster at the same address. Returns when it accepts writes and serves reads. */
  void startAgain();
}
