package org.tallyring.shardserver.admission;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.clock.ShardClock.Reading;

/** The queue of a range's journal, as admission needs it. */
public interface WritePipeline {

  /** Whether nothing is queued or in flight. */
  boolean isIdle();

  /** The owner's clock. */
  Reading now();

  /** The time of a batch that is queued at a reading of {@link #now}. */
  Reading acceptance(Reading now);

  /** The size limit of a batch, in bytes. */
  int maxBatchBytes();

  /** Queues a control entry. Completes when it is applied, and fails if the range is lost. */
  CompletableFuture<Void> enqueue(JournalEntry control);

  /** Journals the current time, so that expiry frees memory although no batch is admitted. */
  void advanceTime();
}
