package org.tallyring.test;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;

/** Measures the time to start the shared test cluster and count the first increment. */
final class StartTime {

  private static final OperatingSystemMXBean PROCESS =
      (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

  private StartTime() {}

  public static void main(String[] arguments) {
    long startNanos = System.nanoTime();
    long cpuBefore = PROCESS.getProcessCpuTime();
    TestCluster cluster = SharedCluster.get();
    report("cluster ready", startNanos, cpuBefore);
    try (TestNamespace namespace = TestNamespace.create(cluster, List.of("clicks"))) {
      namespace.client().record("clicks", "oak-desk");
      namespace.client().flush();
    }
    report("; first click counted", startNanos, cpuBefore);
    System.out.println();
    System.exit(0);
  }

  private static void report(String what, long startNanos, long cpuBefore) {
    System.out.printf(
        "%s after %.1f s, %.1f s of processor time",
        what,
        (System.nanoTime() - startNanos) / 1e9,
        (PROCESS.getProcessCpuTime() - cpuBefore) / 1e9);
  }
}
