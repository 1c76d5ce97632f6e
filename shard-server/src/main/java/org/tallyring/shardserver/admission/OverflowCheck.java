package org.tallyring.shardserver.admission;

import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.dryrun.DryRun;

/**
 * Rejects rows that would overflow a 64-bit count. No count can overflow while the sum of all
 * absolute deltas, applied or in flight, is below 2^63. Beyond that, each batch waits until nothing
 * is in flight, and is checked row by row.
 */
final class OverflowCheck implements Check {

  private final DryRun dryRun;
  private final WritePipeline pipeline;

  /** An upper bound on the sum of the absolute deltas in flight, unless it is saturated. */
  private long inFlightSum;

  OverflowCheck(DryRun dryRun, WritePipeline pipeline) {
    this.dryRun = dryRun;
    this.pipeline = pipeline;
  }

  @Override
  public @Nullable Verdict check(Candidate batch) {
    long sum = AbsoluteSum.add(inFlightSum, batch.columns.absoluteSum());
    if (sum != Long.MAX_VALUE && !dryRun.couldOverflow(sum)) {
      return null;
    }
    if (!pipeline.isIdle()) {
      return new Verdict.AwaitIdle();
    }
    int[] rows = dryRun.overflowingRows(batch.accepted(), batch.columns);
    return rows.length == 0 ? null : batch.respond(BatchResponses.overflowing(rows));
  }

  @Override
  public void admitted(Candidate batch) {
    inFlightSum = AbsoluteSum.add(inFlightSum, batch.columns.absoluteSum());
  }

  @Override
  public void idle() {
    inFlightSum = 0;
  }
}
