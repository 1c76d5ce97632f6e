package org.tallyring.test;

/**
 * The cluster of a test class that has one of its own, for tests of what a program does while it is
 * away.
 */
public interface TallyringCluster {

  /**
   * Stops it: nobody listens at its address any more. What it has counted is there when it is
   * started again.
   */
  void stop();

  /** Starts it again at the same address; returns when it can be recorded to and read from. */
  void startAgain();
}
