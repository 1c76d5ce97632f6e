package org.tallyring.benchmarks;

import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.scan.RangeScan;
import org.tallyring.query.scan.Scan;
import org.tallyring.shardserver.engine.RangeEngine;
import org.tallyring.topology.window.Calendar;
import org.tallyring.topology.window.Interval;
import org.tallyring.topology.window.WindowLevel;

/** Scans the all-time counts of the metric {@code clicks} in namespace 1. */
final class AllTimeScan {

  private AllTimeScan() {}

  /** Freezes the counts for a plan that says how to group and rank them. */
  static RangeScan freeze(RangeEngine engine, ScanPlan.Builder plan) {
    plan.setOutputs(1)
        .addColumns(ScanColumn.newBuilder().setMetric("clicks"))
        .setPeriod(
            Period.newBuilder().addAdded(Intervals.toProto(Interval.window(WindowLevel.ALL, 0))));
    Scan scan = new Scan(plan.build(), Calendar.UTC);
    return new RangeScan(scan, engine.reads().scans().freeze(1, scan), () -> {});
  }
}
