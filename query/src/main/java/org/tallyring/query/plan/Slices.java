package org.tallyring.query.plan;

import java.util.List;
import org.tallyring.proto.internal.v1.Period;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.internal.v1.ScanPlan;
import org.tallyring.proto.internal.v1.ScanResponse;
import org.tallyring.proto.internal.v1.Sum;
import org.tallyring.proto.window.Intervals;
import org.tallyring.query.scan.Aggregate;
import org.tallyring.topology.window.Interval;

/** Builds the periods of a scan, and reads the sums of its slices. */
public final class Slices {

  private Slices() {}

  /** The sum of some retained intervals. */
  public static Period period(List<Interval> intervals) {
    return Period.newBuilder()
        .addAllAdded(intervals.stream().map(Intervals::toProto).toList())
        .build();
  }

  /** The scan for a column's sum in each of some periods, of which there must be one. */
  public static ScanPlan.Builder scan(ScanColumn column, List<Period> periods) {
    return ScanPlan.newBuilder()
        .addColumns(column)
        .setOutputs(1)
        .setPeriod(periods.get(0))
        .addAllSlices(periods);
  }

  /** The sum of the first column in each slice. */
  public static long[] sums(ScanResponse response, int slices) {
    long[] sums = new long[slices];
    for (ScanGroup group : response.getGroupsList()) {
      if (group.getId().hasSlice()) {
        sums[group.getId().getSlice()] = value(group.getSums(0));
      }
    }
    return sums;
  }

  /** Saturates at 64 bits. */
  static long value(Sum sum) {
    return Aggregate.valueOf(sum).orElse(sum.getWraps() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE);
  }
}
