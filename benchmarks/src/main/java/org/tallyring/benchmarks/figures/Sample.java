package org.tallyring.benchmarks.figures;

import org.jspecify.annotations.Nullable;
import org.tallyring.load.LoadReport;

/** One measurement of a workload. Latencies are in milliseconds, and null if not measured. */
record Sample(
    double perSecond,
    @Nullable Double writeP50,
    @Nullable Double writeP99,
    @Nullable Double readP99,
    long failures) {

  static Sample of(LoadReport report) {
    return new Sample(
        report.incrementsPerSecond(),
        report.ackP50Millis(),
        report.ackP99Millis(),
        report.readP99Millis(),
        report.errors().values().stream().mapToLong(Long::longValue).sum());
  }
}
