package org.tallyring.shardserver.engine.apply;

import java.util.BitSet;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.tallyring.shardserver.engine.batch.BatchColumns;
import org.tallyring.shardserver.engine.batch.EventIdColumn;
import org.tallyring.shardserver.engine.batch.PositionColumn;
import org.tallyring.shardserver.engine.batch.RowBlock;
import org.tallyring.shardserver.engine.deduplication.EventId;
import org.tallyring.shardserver.engine.deduplication.EventIdLookup;
import org.tallyring.shardserver.engine.deduplication.EventIdTable;
import org.tallyring.shardserver.engine.deduplication.EventIds;
import org.tallyring.shardserver.engine.key.KeyTable;
import org.tallyring.shardserver.engine.state.NamespaceCounts;
import org.tallyring.shardserver.history.Feature;

/** Drops the duplicate rows of one batch, and resolves the slots of the others. */
final class Deduplicator {

  private final NamespaceCounts namespace;
  private final BatchColumns columns;
  private final KeyTable keys;
  private final @Nullable EventIdColumn ids;
  private final @Nullable PositionColumn positions;
  private final boolean[] slotless;
  private final int tick;
  private final @Nullable EventIdLookup lookup;
  private final @Nullable RecoveredBatch recovered;

  /**
   * Resolving a whole block is faster, but would let a duplicate add a key or revive a deleted one.
   */
  private final boolean oneByOne;

  /**
   * Whether a heavy-hitter row, which has no key slot, is also checked against the event ids stored
   * under its key's slot. Its first attempt may have counted while the metric was still exact.
   */
  private final boolean slotlessChecksSlots;

  /** Whether the id of the current event was known, which also drops its joined rows. */
  private boolean isKnownEvent;

  /**
   * Starts before the first row.
   *
   * @param slotless for each metric of the batch, whether its keys take no slots; empty if all take
   *     slots
   */
  Deduplicator(
      NamespaceCounts namespace,
      BatchColumns columns,
      boolean[] slotless,
      long journalTimeMillis,
      @Nullable EventIdLookup lookup,
      @Nullable RecoveredBatch recovered) {
    boolean withHistory = namespace.history().isEnabled();
    EventIds known = namespace.eventIds();
    this.namespace = namespace;
    this.columns = columns;
    this.keys = namespace.keys();
    this.ids = EventIdColumn.isIn(columns) ? new EventIdColumn(columns) : null;
    if (PositionColumn.isIn(columns) && namespace.history().has(Feature.EXPIRING_IMPORTS)) {
      namespace.sources().expireImports();
    }
    this.positions =
        PositionColumn.isIn(columns)
            ? new PositionColumn(columns, namespace.sources(), withHistory)
            : null;
    // Before storage format 3, an event id needs the slot of its key.
    this.slotless = ids == null || withHistory ? slotless : new boolean[0];
    this.tick = namespace.tickOf(journalTimeMillis);
    this.lookup = lookup;
    this.recovered = recovered;
    boolean reservesSlots = namespace.history().has(Feature.RESERVED_SLOTS);
    this.slotlessChecksSlots = reservesSlots;
    this.oneByOne =
        (reservesSlots && positions != null)
            || namespace.deletedKeys().count() > 0
            || (known != null && known.hasKeyless())
            || PositionColumn.hasUndo(columns);
  }

  /** Whether the rows of a batch can be duplicates. */
  static boolean isNeeded(BatchColumns columns) {
    return EventIdColumn.isIn(columns) || PositionColumn.isIn(columns);
  }

  /** Resolves the rows' slots in order. Rows of slotless metrics get {@link KeyTable#NO_SLOT}. */
  static void resolveSlots(RowBlock rows, KeyTable keys, boolean[] slotless) {
    if (slotless.length == 0) {
      rows.resolve(keys);
      return;
    }
    for (int i = 0; i < rows.size; i++) {
      rows.slots[i] =
          slotless[rows.metricIndexes[i]]
              ? KeyTable.NO_SLOT
              : keys.slotOfAdded(rows.keys.bytes, rows.keys.start(i), rows.keys.length(i));
    }
  }

  /**
   * Processes the next block.
   *
   * @param duplicates receives the batch indexes of the dropped rows
   */
  void resolve(RowBlock rows, int firstRow, BitSet duplicates) {
    if (!oneByOne) {
      resolveSlots(rows, keys, slotless);
    }
    int kept = 0;
    for (int i = 0; i < rows.size; i++) {
      isKnownEvent &= columns.isJoined(firstRow + i);
      if (shouldCount(rows, i, firstRow + i)) {
        rows.move(i, kept++);
      } else {
        duplicates.set(firstRow + i);
      }
    }
    rows.size = kept;
  }

  private boolean shouldCount(RowBlock rows, int i, int row) {
    EventId id = ids == null ? null : ids.next();
    if (positions != null
        && positions.nextIsCounted(rows.keys.bytes, rows.keys.start(i), rows.keys.length(i))) {
      return false;
    }
    if (recovered != null && recovered.isAlreadyRead(row)) {
      return false;
    }
    OptionalInt undone =
        positions == null ? OptionalInt.empty() : positions.deletionsBeforeUndone();
    if (undone.isPresent()) {
      return resolveUndo(rows, i, id, undone.getAsInt());
    }
    isKnownEvent = isKnownEvent || !addId(rows, i, row, id);
    if (isKnownEvent) {
      return false;
    }
    if (positions != null) {
      positions.noteCounted(rows.timesMillis[i], namespace.deletedKeys().count());
    }
    return true;
  }

  /** Stores the id of a row, if it has one; false if the id was known. */
  private boolean addId(RowBlock rows, int i, int row, @Nullable EventId id) {
    long payload = ids == null || id == null ? 0 : ids.payload();
    if (oneByOne && !findSlot(rows, i, id, payload)) {
      return false;
    }
    if (id == null) {
      return true;
    }
    if (slotlessChecksSlots && rows.slots[i] == KeyTable.NO_SLOT) {
      int slot = slotOfEventIds(rows, i);
      if (slot != KeyTable.NO_SLOT && isRetry(rows, i, id, slot, payload)) {
        return false;
      }
    }
    EventIds known = namespace.eventIdsForWriting();
    // Deleting a key from a metric of values also removes its valid values, and only sending them
    // again can restore them. The other amounts of an event would count twice.
    int deletedBefore =
        columns.hasValue(row) && !columns.isJoined(row + 1) && rows.slots[i] != KeyTable.NO_SLOT
            ? namespace.deletedKeys().idsBefore(metric(rows, i), rows.slots[i])
            : 0;
    if (deletedBefore > 0) {
      known.forget(id, rows.slots[i], deletedBefore, lookup);
    }
    return known.add(
        id,
        rows.slots[i],
        () -> rows.key(i).toByteArray(),
        payload,
        Math.max(tick, deletedBefore),
        lookup);
  }

  private String metric(RowBlock rows, int i) {
    return columns.metric(rows.metricIndexes[i]);
  }

  /**
   * Passes over a block of one row, and leaves its event id unused.
   *
   * @return whether the row is a duplicate
   */
  boolean skip(RowBlock rows) {
    EventId id = ids == null ? null : ids.next();
    return ids != null
        && id != null
        && isRetry(rows, 0, id, slotOfEventIds(rows, 0), ids.payload());
  }

  /** Sets the slot of a row; false if it is a retry for a key that has been deleted. */
  private boolean findSlot(RowBlock rows, int i, @Nullable EventId id, long payload) {
    if (slotless.length > 0 && slotless[rows.metricIndexes[i]]) {
      rows.slots[i] = KeyTable.NO_SLOT;
      return true;
    }
    rows.slots[i] = keys.slotOf(rows.keys.bytes, rows.keys.start(i), rows.keys.length(i));
    if (rows.slots[i] == KeyTable.NO_SLOT) {
      if (id != null && isRetry(rows, i, id, slotOfEventIds(rows, i), payload)) {
        return false;
      }
      rows.slots[i] = keys.slotOfAdded(rows.keys.bytes, rows.keys.start(i), rows.keys.length(i));
    }
    return true;
  }

  private boolean isRetry(RowBlock rows, int i, EventId id, int slot, long payload) {
    EventIds known = namespace.eventIdsForWriting();
    return known.verdict(
            id, slot, rows.key(i).toByteArray(), payload, known.expiredBefore(), lookup)
        == EventIdTable.Verdict.REPEAT;
  }

  private int slotOfEventIds(RowBlock rows, int i) {
    return keys.slotOfEventIds(rows.keys.bytes, rows.keys.start(i), rows.keys.length(i));
  }

  /**
   * Processes an undo row, and returns whether the original row still counts. It does not if its
   * key has been deleted since.
   */
  private boolean resolveUndo(RowBlock rows, int i, @Nullable EventId id, int deletionsBefore) {
    int slot = slotOfEventIds(rows, i);
    if (slot == KeyTable.NO_SLOT) {
      return false;
    }
    if (id != null) {
      namespace.eventIdsForWriting().forget(id, slot, Integer.MAX_VALUE, lookup);
    }
    rows.slots[i] = slot;
    return keys.isLive(slot)
        && namespace.deletedKeys().countedAfter(metric(rows, i), slot) <= deletionsBefore;
  }
}
