package org.tallyring.shardserver.admission;

import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.AbsoluteSum;
import org.tallyring.shardserver.engine.dryrun.DryRun;

/**
 * Rejects rows that would overflow a 64-bit count. No count can overflow while the sum of all
 * absolute deltas, applied or in flight, is below 2^63. Beyond that, each batch waits until nothing
 * is in flight, and is checked row by row.
 *
 * <p>A fixed limit would let a blind writer find a count from the largest delta that fits. Its
 * limit is therefore random, between 2^62 and 2^63. Each comparison draws a new one, or other rows
 * of the batch could measure it.
 */
final class OverflowCheck implements Check {

  private static final long MAX_BLIND_HEADROOM = 1L << 62;
  private static final SecureRandom RANDOM = new SecureRandom();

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
    boolean blind = batch.submission().batch().blind();
    long sum = AbsoluteSum.add(inFlightSum, batch.columns.absoluteSum());
    sum = AbsoluteSum.add(sum, blind ? MAX_BLIND_HEADROOM : 0);
    if (sum != Long.MAX_VALUE && !dryRun.couldOverflow(sum)) {
      return null;
    }
    if (!pipeline.isIdle()) {
      return new Verdict.AwaitIdle();
    }
    int[] rows =
        dryRun.overflowingRows(
            batch.accepted(), batch.columns, () -> blind ? RANDOM.nextLong(MAX_BLIND_HEADROOM) : 0);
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
