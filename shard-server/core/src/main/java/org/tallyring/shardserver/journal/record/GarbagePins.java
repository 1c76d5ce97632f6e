package org.tallyring.shardserver.journal.record;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.tallyring.proto.internal.v1.RangeRecord;
import org.tallyring.shardserver.journal.RangeJournal;

/**
 * Defers the deletion of a range's garbage while readers may need it. Thread-safe.
 *
 * <p>A pin protects every ledger that is not garbage yet. Pinned garbage stays in the range record,
 * so a crash leaks nothing, and overlapping pins cannot defer a deletion forever.
 */
public final class GarbagePins {
  /** Oldest first. */
  private final Deque<Pin> pins = new ArrayDeque<>();

  /** Pins all ledgers except the garbage of the current record. */
  public synchronized RangeJournal.Pin pin(RangeRecord range) {
    Pin pin = new Pin(range.getGarbageLedgerIdsList());
    pins.add(pin);
    return pin;
  }

  /** Returns the garbage that no pin protects. */
  public synchronized List<Long> deletable(RangeRecord range) {
    Pin oldest = pins.peek();
    return range.getGarbageLedgerIdsList().stream()
        .filter(ledgerId -> oldest == null || oldest.unpinned.contains(ledgerId))
        .toList();
  }

  private final class Pin implements RangeJournal.Pin {
    private final List<Long> unpinned;

    Pin(List<Long> unpinned) {
      this.unpinned = unpinned;
    }

    @Override
    public void close() {
      synchronized (GarbagePins.this) {
        pins.remove(this);
      }
    }
  }
}
