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
 * Builds journal entries that only advance journal time. Event ids expire by journal time, so
 * without these entries a range that rejects every write for lack of memory could never free them.
 */
final class ClockEntries {

  private ClockEntries() {}

  /**
   * Returns an entry with an empty batch for each namespace that has event ids, or null if none
   * has.
   */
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
                        // The earliest possible time, so that the watermark does not move.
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
