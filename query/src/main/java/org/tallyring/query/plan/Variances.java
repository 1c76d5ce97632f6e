package org.tallyring.query.plan;

import java.util.List;
import java.util.stream.IntStream;
import org.tallyring.proto.internal.v1.ScanColumn;
import org.tallyring.proto.internal.v1.ScanGroup;
import org.tallyring.proto.namespace.Sampling;

/** The columns of a sampled metric's variance. They are the last outputs of a scan. */
public final class Variances {

  private Variances() {}

  /** The columns with the variance of another column's counts. */
  public static List<ScanColumn> columns(ScanColumn counts) {
    return IntStream.range(0, Sampling.DIGITS)
        .mapToObj(digit ->
            counts.toBuilder().setMetric(Sampling.digitMetric(counts.getMetric(), digit)).build())
        .toList();
  }

  /** The variance in the outputs of a row. */
  public static double of(long[] outputs) {
    return Sampling.variance(digit -> outputs[outputs.length - Sampling.DIGITS + digit]);
  }

  /** The variance of a group's sum. */
  public static double of(ScanGroup group) {
    return of(group.getSumsList().stream().mapToLong(Slices::value).toArray());
  }
}
