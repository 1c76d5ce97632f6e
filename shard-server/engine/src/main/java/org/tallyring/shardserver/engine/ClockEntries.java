package org.tallyring.shardserver.engine;

import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatch;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;
import org.tallyring.proto.v1.RecordBatch;
import org.tallyring.shardserver.engine.range.EngineState;
import org.tallyring.shardserver.engine.range.HeldNamespace;
import org.tallyring.shardserver.history.Blob;

/**
 * Builds journal entries that only advance journal time. Event ids, sessions and final rejections
 * expire by journal time, so without these entries a range that is idle, or rejects every write for
 * lack of memory, could never free them.
 */
final class ClockEntries {

  /** Bounds the size of an entry, and the pause for applying it. */
  private static final int MAX_BATCHES = 256;

  /** Bounds the namespaces that one entry loads. */
  private static final long MAX_RECORD_BYTES = 512 << 10;

  private ClockEntries() {}

  /**
   * Returns an entry with an empty batch for each namespace that has event ids to expire, or has
   * yet to follow a return of time. Returns null if none has, and no session or rejection is due to
   * expire.
   */
  static @Nullable JournalEntry entry(EngineState state, long nowMillis, long unconfirmedMillis) {
    long dueMillis = Math.max(nowMillis - unconfirmedMillis, state.time.confirmedMillis());
    AcceptedBatch stamp =
        AcceptedBatch.newBuilder()
            .setAcceptedAtMillis(nowMillis)
            .setUnconfirmedMillis(unconfirmedMillis)
            .build();
    Stream<HeldNamespace> ahead =
        state.time.aheadUids().stream()
            .flatMap(uid -> Stream.ofNullable(state.namespaces.find(uid)));
    AcceptedBatches.Builder batches = AcceptedBatches.newBuilder();
    long recordBytes = 0;
    for (HeldNamespace due :
        Stream.concat(ahead, state.namespaces.dueForExpiry(dueMillis))
            .limit(MAX_BATCHES)
            .toList()) {
      batches.addBatches(emptyBatch(due.uid(), due.name(), stamp));
      Blob record = due.unloadedRecord();
      recordBytes += record == null ? 0 : record.length();
      if (recordBytes > MAX_RECORD_BYTES) {
        break;
      }
    }
    if (batches.getBatchesCount() == 0 && state.sessions.needsSweep(dueMillis)) {
      // Any batch sweeps all sessions, even one of a deleted namespace.
      Stream.concat(
              state.deletedNamespaceUids.stream().map(uid -> emptyBatch(uid, "", stamp)),
              state.namespaces.all().stream()
                  // A loaded one needs no read.
                  .sorted(Comparator.comparing(each -> each.counts() == null))
                  .map(each -> emptyBatch(each.uid(), each.name(), stamp)))
          .findFirst()
          .ifPresent(batches::addBatches);
    }
    JournalEntry.Builder entry = JournalEntry.newBuilder().setBatches(batches);
    if (batches.getBatchesCount() > 0) {
      return entry.build();
    }
    return state.rejections.needsSweep(dueMillis)
        ? entry.setAcceptedAtMillis(nowMillis).setUnconfirmedMillis(unconfirmedMillis).build()
        : null;
  }

  private static AcceptedBatch emptyBatch(long uid, String namespace, AcceptedBatch stamp) {
    return stamp.toBuilder()
        .setNamespaceUid(uid)
        .setBatch(
            RecordBatch.newBuilder()
                .setNamespace(namespace)
                // The earliest possible time, so that the watermark does not move.
                .setBaseTimeMillis(Long.MIN_VALUE)
                .build()
                .toByteString())
        .build();
  }
}
