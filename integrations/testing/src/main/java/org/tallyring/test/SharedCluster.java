package org.tallyring.test;

import org.jspecify.annotations.Nullable;

/** The cluster that all test classes of this JVM share, started when the first one asks. */
final class SharedCluster {

  private static @Nullable TestCluster running;

  private SharedCluster() {}

  /**
   * The cluster. JUnit can be run several times in a JVM, as build tools do for each class when
   * they test in parallel, so it is not JUnit's end that ends it but the JVM's.
   */
  static synchronized TestCluster get() {
    if (running == null) {
      TestCluster started = TestCluster.start();
      Workspace.ofThisJvm().closeAtExit(started);
      running = started;
    }
    return running;
  }
}
