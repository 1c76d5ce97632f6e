package org.tallyring.benchmarks.figures;

import org.jspecify.annotations.Nullable;
import org.tallyring.benchmarks.process.FixedRate;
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

  /** Counts a miss of the planned rate as a failure. */
  Sample requiring(double planned) {
    return FixedRate.isReached(perSecond, planned)
        ? this
        : new Sample(perSecond, writeP50, writeP99, readP99, failures + 1);
  }
}
