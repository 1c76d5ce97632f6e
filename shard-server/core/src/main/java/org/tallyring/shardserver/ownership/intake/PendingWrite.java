package org.tallyring.shardserver.ownership.intake;

import java.util.concurrent.CompletableFuture;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.shardserver.admission.Submission;
import org.tallyring.shardserver.admission.Verdict;

/** A queued write: a batch, a duplicate that waits for its original, or a control entry. */
sealed interface PendingWrite {

  /** The size that the write adds to a journal entry, at most. */
  int bytes();

  record Batch(Verdict.Admit admitted) implements PendingWrite {

    /** Bytes reserved for a batch's framing in an entry. */
    static final int ENVELOPE_BYTES = 256;

    @Override
    public int bytes() {
      return admitted.accepted().getBatch().size()
          + Integer.BYTES * admitted.accepted().getMetricVersionsCount()
          + ENVELOPE_BYTES;
    }
  }

  record Duplicate(Submission submission) implements PendingWrite {
    @Override
    public int bytes() {
      return 0;
    }
  }

  record Control(JournalEntry entry, CompletableFuture<Void> applied) implements PendingWrite {
    @Override
    public int bytes() {
      return entry.getSerializedSize();
    }
  }
}
