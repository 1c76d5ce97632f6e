package org.tallyring.benchmarks.engine;

import com.google.protobuf.ByteString;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;

/** Builds the journal entries that benchmarks apply to an engine. */
public final class JournalEntries {

  private JournalEntries() {}

  /** Wraps a serialized batch of the namespace with the uid 1. */
  public static JournalEntry of(ByteString batch, long acceptedAtMillis) {
    AcceptedBatch.Builder accepted =
        AcceptedBatch.newBuilder()
            .setNamespaceUid(1)
            .setAcceptedAtMillis(acceptedAtMillis)
            .setBatch(batch);
    return JournalEntry.newBuilder()
        .setBatches(AcceptedBatches.newBuilder().addBatches(accepted))
        .build();
  }
}
