package org.tallyring.load;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/** Counts how often each key was sent. The senders share it; it is read after they have ended. */
final class SentCounts {

  private static final VarHandle COUNT = MethodHandles.arrayElementVarHandle(int[].class);

  private final int[][] byMetric;
  private final boolean concurrent;

  SentCounts(LoadPlan plan) {
    byMetric = new int[plan.metrics()][plan.keys()];
    concurrent = plan.threads() > 1;
  }

  void add(int metric, int rank) {
    // An atomic update waits for its cache miss, which would slow a single sender at its peak.
    if (concurrent) {
      int _ = (int) COUNT.getAndAdd(byMetric[metric], rank, 1);
    } else {
      byMetric[metric][rank]++;
    }
  }

  long of(int metric, int rank) {
    return byMetric[metric][rank];
  }
}
