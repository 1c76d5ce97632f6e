package org.tallyring.test;

import org.jspecify.annotations.Nullable;

/** The cluster that all test classes of this JVM share, started on first use. */
final class SharedCluster {

  private static @Nullable TestCluster running;

  private SharedCluster() {}

  /**
   * Returns the cluster. It runs until the JVM exits, because build tools that test in parallel
   * launch JUnit once per class in the same JVM.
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
