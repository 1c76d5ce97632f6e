package org.tallyring.shardserver.ownership.intake;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.tallyring.proto.internal.v1.AcceptedBatches;
import org.tallyring.proto.internal.v1.JournalEntry;

/** Queues admitted writes in order, and groups them into journal entries. Not thread-safe. */
final class PendingQueue {

  private static final int WORTHWHILE_BYTES = 16 << 10;
  private static final int ENTRY_BYTES = 64 << 10;

  private final ArrayDeque<PendingWrite> queue = new ArrayDeque<>();
  private final int entryBytes;
  private int bytes;

  PendingQueue(int maxEntryBytes) {
    entryBytes = Math.min(ENTRY_BYTES, maxEntryBytes);
  }

  void add(PendingWrite pending) {
    queue.add(pending);
    bytes += pending.bytes();
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  /** Whether enough is queued (16 KiB) to append while other entries are in flight. */
  boolean isWorthwhile() {
    return bytes >= WORTHWHILE_BYTES;
  }

  /** Removes the writes of the next entry: at most 64 KiB, or one batch, or one control entry. */
  List<PendingWrite> nextGroup() {
    List<PendingWrite> group = new ArrayList<>();
    int groupBytes = 0;
    while (!queue.isEmpty()) {
      PendingWrite next = queue.element();
      boolean fits = group.isEmpty() || groupBytes + next.bytes() <= entryBytes;
      if (!fits || (next instanceof PendingWrite.Control && !group.isEmpty())) {
        break;
      }
      queue.remove();
      group.add(next);
      groupBytes += next.bytes();
      bytes -= next.bytes();
      if (next instanceof PendingWrite.Control) {
        break;
      }
    }
    return group;
  }

  /** Builds a group's entry; null if the group has only duplicates. */
  static @Nullable JournalEntry entryOf(List<PendingWrite> group) {
    if (group.get(0) instanceof PendingWrite.Control control) {
      return control.entry();
    }
    AcceptedBatches.Builder batches = AcceptedBatches.newBuilder();
    for (PendingWrite pending : group) {
      if (pending instanceof PendingWrite.Batch batch) {
        batches.addBatches(batch.admitted().accepted());
      }
    }
    return batches.getBatchesCount() == 0
        ? null
        : JournalEntry.newBuilder().setBatches(batches).build();
  }

  void drainTo(Consumer<PendingWrite> consumer) {
    queue.forEach(consumer);
    queue.clear();
    bytes = 0;
  }
}
