package org.tallyring.shardserver.engine;

import java.util.Collection;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.state.NamespaceCounts;

/**
 * Entries that bring no increments, only the time. Event ids are forgotten by the time in the
 * journal; while every increment is refused for want of memory, which they may be the reason for,
 * nothing else would tell it.
 */
final class ClockEntries {

  private ClockEntries() {}

  /** The entry for the namespaces that remember event ids; null if none does. */
  static @Nullable JournalEntry entry(Collection<NamespaceCounts> namespaces, long nowMillis) {
    AcceptedBatches.Builder batches = AcceptedBatches.newBuilder();
    for (NamespaceCounts namespace : namespaces) {
      EventIds ids = namespace.eventIds();
      if (ids != null && !ids.isEmpty()) {
        batches.addBatches(
            AcceptedBatch.newBuilder()
                .setNamespaceUid(namespace.uid())
                .setAcceptedAtMillis(nowMillis)
                .setBatch(
                    RecordBatch.newBuilder()
                        .setNamespace(namespace.name())
                        // The watermark stays: no event is as new as this.
                        .setBaseTimeMillis(Long.MIN_VALUE)
                        .build()
                        .toByteString()));
      }
    }
    return batches.getBatchesCount() == 0
        ? null
        : JournalEntry.newBuilder().setBatches(batches).build();
  }
}
