package org.tallyring.shardserver.admission;

import org.tallyring.proto.internal.v1.AcceptedBatch;

/** The result of {@link Admission#submit}. */
public sealed interface Verdict {

  /**
   * The batch must be journaled before any batch that is submitted later.
   *
   * @param submission receives the response
   * @param onApplied must run once the engine has applied the batch
   */
  record Admit(Submission submission, AcceptedBatch accepted, Runnable onApplied)
      implements Verdict {}

  /**
   * The batch is a duplicate of one in flight, and is acknowledged after that one.
   *
   * @param submission receives the response
   */
  record AwaitOriginal(Submission submission) implements Verdict {}

  /** The outcome depends on writes in flight. Submit the batch again once there are none. */
  record AwaitIdle() implements Verdict {}

  /** The batch needs history files. Run its prefetch, then submit it again. */
  record AwaitPrefetch() implements Verdict {}

  /** The batch has its response, or gets it once its rejection is durable. */
  record Handled() implements Verdict {}
}
