package org.tallyring.shardserver.ownership;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.JournalEntry;

/** A queued write: a batch, a duplicate that waits for its original, or a control entry. */
record PendingWrite(
    @Nullable Submission submission,
    @Nullable AcceptedBatch batch,
    @Nullable JournalEntry control,
    @Nullable CompletableFuture<Void> applied,
    int bytes,
    long absoluteSum) {

  static PendingWrite repeat(Submission submission) {
    return new PendingWrite(submission, null, null, null, 0, 0);
  }

  static PendingWrite control(JournalEntry entry) {
    return control(entry, null);
  }

  /** A control entry with a future that completes when it is applied. */
  static PendingWrite control(JournalEntry entry, @Nullable CompletableFuture<Void> applied) {
    return new PendingWrite(null, null, entry, applied, entry.getSerializedSize(), 0);
  }
}
